//go:build unix

package holdfast

import "syscall"

// ownSession keeps Ctrl-C from the child.
func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true}
}
