package holdfast

import (
	"syscall"
	"time"
	"unsafe"
)

func init() {
	if bootTime() > 0 {
		systemClock = bootTime
	}
}

// bootTime reads CLOCK_BOOTTIME, or gives 0 where the system has none.
func bootTime() time.Duration {
	const clockBoottime = 7
	var spec syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&spec)), 0)
	return time.Duration(spec.Nano())
}
