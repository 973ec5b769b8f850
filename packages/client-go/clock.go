package holdfast

import (
	"sync"
	"time"
)

// systemClock never goes back, and counts a suspend. Linux has a better one.
var systemClock = func() time.Duration {
	now := time.Now()
	return portable.at(now.Sub(started), now.Round(0).Sub(started))
}

var (
	started  = time.Now()
	portable twoClocks
)

// twoClocks adds each forward step of the wall clock to the monotonic clock,
// because that may have been a suspend.
type twoClocks struct {
	mu         sync.Mutex
	gap, slept time.Duration
}

func (c *twoClocks) at(monotonic, ofDay time.Duration) time.Duration {
	const jitter = time.Millisecond
	c.mu.Lock()
	defer c.mu.Unlock()
	if jump := ofDay - monotonic - c.gap; jump > jitter {
		c.gap += jump
		c.slept += jump
	} else if jump < -jitter {
		c.gap += jump
	}
	return monotonic + c.slept
}
