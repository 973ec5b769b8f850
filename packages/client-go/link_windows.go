package holdfast

import (
	"io"
	"syscall"
)

// ownSession keeps Ctrl-C from the child.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// directWriter leaves all bytes to the connection's writer.
func directWriter(io.Writer) func([]byte) int {
	return func([]byte) int { return 0 }
}
