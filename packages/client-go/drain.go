package holdfast

import (
	"log"
	"sort"
	"time"
)

// Holdfast never unlocks under running work: it ends the work's context, waits
// for the work, and only then lets the agent free the lock.

const (
	// After a loss, the work gets one lease to return.
	workPatience = 10 * time.Second
	// The unlock of a job says that it is done, so Close lets that take effect.
	unlockPatience = time.Second
	workPoll       = 10 * time.Millisecond
	firstReport    = 5 * time.Second
	reportEvery    = 30 * time.Second
)

// errClosing ends the contexts of a lock that the agent still keeps.
var errClosing = &LostError{"closed", "the program has closed its client"}

// beginClose signals all locks and ends all calls, but frees nothing.
func (c *connection) beginClose() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isClosing = true
	for _, lock := range c.locks {
		if lock.gone == nil {
			lock.giveUp(errClosing)
		}
	}
	for lock := range c.work {
		if !lock.isScoped {
			delete(c.work, lock)
		}
	}
	for _, call := range c.calls {
		call.result <- errClosing
		call.result = make(chan error, 1) // for the completion, which nobody awaits
	}
}

// awaitWork returns when no work relies on a lock of this connection.
func (c *connection) awaitWork(report func(names []string)) {
	reportAt := time.Now().Add(firstReport)
	for names := c.runningWork(); len(names) > 0; names = c.runningWork() {
		if time.Now().After(reportAt) {
			report(names)
			reportAt = time.Now().Add(reportEvery)
		}
		time.Sleep(workPoll)
	}
}

func (c *connection) runningWork() (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	for lock, until := range c.work {
		if now < until {
			names = append(names, lock.name)
		}
	}
	return names
}

func reportWait(names []string) {
	sort.Strings(names)
	first := names
	if len(first) > 3 {
		first = first[:3]
	}
	log.Printf("holdfast: Close waits for the work under %d lock(s):\n  %q\n"+
		"  Let work return when its context ends. Inside it, write `go client.Close()`.",
		len(names), first)
}

// The caller of everything below holds the connection's mu.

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
