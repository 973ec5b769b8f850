//go:build unix

package holdfast

import (
	"io"
	"net"
	"syscall"
)

// ownSession keeps Ctrl-C from the child.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true}
}

// directWriter returns a write that never waits, and reports how many bytes it took.
func directWriter(link io.Writer) func([]byte) int {
	var raw syscall.RawConn
	if socket, ok := link.(*net.UnixConn); ok {
		raw, _ = socket.SyscallConn()
	}
	return func(line []byte) (taken int) {
		if raw == nil {
			return 0
		}
		raw.Write(func(descriptor uintptr) bool {
			if count, err := syscall.Write(int(descriptor), line); err == nil {
				taken = count
			}
			return true
		})
		return taken
	}
}
