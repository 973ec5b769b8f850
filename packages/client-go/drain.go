package holdfast

import (
	"context"
	"log"
	"math"
	"sort"
	"time"
)

// Holdfast never unlocks under running work: it ends the work's context, waits
// for the work, and only then lets the agent free the lock. A stop does not even
// end the context of a begun run, unless TakeOver will repeat it.

const (
	// After a loss, the work gets one lease to return.
	workPatience = 10 * time.Second
	// A lock without a Work may be held for life, so Close waits only so long for its unlock.
	holdPatience = 5 * time.Second
	// The unlock of a job says that it is done, so Close lets that take effect.
	unlockPatience = time.Second
	workPoll       = 10 * time.Millisecond
	firstReport    = 5 * time.Second
	reportEvery    = 30 * time.Second
)

// errClosing ends the contexts of a lock that the agent still keeps.
var errClosing = &LostError{"closed", "the program has closed its client"}

// markClosers reports whether ctx is that of running work, which then waits in CloseFrom.
func markClosers(ctx context.Context) (isInside bool) {
	locks, _ := ctx.Value(locksKey{}).([]*Lock)
	for _, lock := range locks {
		lock.conn.mu.Lock()
		_, runs := lock.conn.work[lock]
		isInside = isInside || runs || lock.gone == nil
		lock.isCloser.Store(true)
		lock.conn.mu.Unlock()
	}
	return isInside
}

// drain ends the connection when no work relies on it, and reports whether that
// has happened. A caller inside work waits for no such caller, so none waits for itself.
func (c *connection) drain(isInside bool) (hasEnded bool) {
	began, reportAt := time.Now(), firstReport
	for running := c.signal(); len(running) > 0; running = c.signal() {
		waited := time.Since(began)
		names, isAwaited := []string{}, false
		for _, lock := range running {
			if !isInside || !lock.isCloser.Load() {
				names, isAwaited = append(names, lock.name), isAwaited || lock.isScoped || waited < holdPatience
			}
		}
		if waited >= reportAt {
			reportWait(names, isAwaited)
			reportAt += reportEvery
		}
		if !isAwaited {
			go c.closeAfterWork()
			return false
		}
		time.Sleep(workPoll)
	}
	c.close(errClosing)
	return true
}

func (c *connection) closeAfterWork() {
	for len(c.signal()) > 0 {
		time.Sleep(workPoll)
	}
	c.close(errClosing)
}

// signal ends all contexts and calls that no begun run needs, but frees nothing.
// It returns the locks whose work still runs.
func (c *connection) signal() []*Lock {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isClosing = true
	aroundRuns := map[*Lock]bool{} // Their end would end the context of the run.
	for lock := range c.work {
		for _, outer := range lock.nest {
			aroundRuns[outer] = aroundRuns[outer] || lock.isBegunRun()
		}
	}
	for _, lock := range c.locks {
		if lock.gone != nil || aroundRuns[lock] || hasBegunRun(lock.nest) {
			continue
		}
		if lock.granted && !lock.isScoped && lock.Mode() != NL {
			c.work[lock] = math.MaxInt64 // Its unlock shows that the work has ended.
		}
		lock.giveUp(errClosing)
	}
	for _, call := range c.calls {
		if !call.message.outlastsClose() {
			call.result <- errClosing
			call.result = make(chan error, 1) // for the completion, which nobody awaits
		}
	}
	return c.workNow()
}

// isBegunRun reports whether the lock has a job at work that nobody would repeat.
func (l *Lock) isBegunRun() bool {
	return l.mustFinish && l.has.Load() != nil && !isClosed(l.done)
}

func hasBegunRun(locks []*Lock) bool {
	for _, lock := range locks {
		if lock.isBegunRun() {
			return true
		}
	}
	return false
}

func (m *message) outlastsClose() bool {
	return m.Kind == "unlock" || m.Kind == "cancel" || hasBegunRun(m.nest)
}

func (c *connection) runningWork() []*Lock {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.workNow()
}

func reportWait(names []string, isAwaited bool) {
	if len(names) == 0 {
		return
	}
	sort.Strings(names)
	first := names
	if len(first) > 3 {
		first = first[:3]
	}
	what, advice := "waits for the work under", "Let work return when its context ends. Inside it, call CloseFrom."
	if !isAwaited {
		what, advice = "has not freed", "Each stays until its Unlock, or until the process ends."
	}
	log.Printf("holdfast: Close %s %d lock(s):\n  %q\n  %s", what, len(names), first, advice)
}

// The caller of everything below holds the connection's mu.

func (c *connection) workNow() (running []*Lock) {
	now := c.now()
	for lock, until := range c.work {
		if now < until {
			running = append(running, lock)
		}
	}
	return running
}

// limitWork stops the wait for the lock's work after that time.
func (l *Lock) limitWork(patience time.Duration) {
	if until, runs := l.conn.work[l]; runs && l.conn.now()+patience < until {
		l.conn.work[l] = l.conn.now() + patience
	}
}

// endLostWork lets the agent free a lost lock, which it has kept for the work.
func (l *Lock) endLostWork() {
	if _, runs := l.conn.work[l]; runs && l.gone != ErrUnlocked {
		delete(l.conn.work, l)
		l.conn.start(&message{Kind: "unlock", Lock: l.id}, (*reply).failure)
	}
}
