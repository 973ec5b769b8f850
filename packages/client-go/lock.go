package holdfast

import (
	"context"
	"math"
	"sync/atomic"
	"time"
)

// A Lock is held from its grant until it is unlocked or lost.
type Lock struct {
	conn      *connection
	id        int64
	name      string
	defaults  Defaults
	useValue  bool
	notifies  bool
	isScoped  bool // a Work runs under it
	blocking  chan Mode
	turn      chan struct{} // has an element while a conversion is open
	done      chan struct{} // closed when gone is set
	ctx       atomic.Pointer[lockContext]
	has       atomic.Pointer[grant] // busy loops read it: see isValid
	isWatched atomic.Bool           // somebody has a Done channel, as each derived context does

	// See drain.go.
	nest       []*Lock     // this lock, and those in which its request was nested
	isRun      bool        // it is that of a job
	mustFinish bool        // it is that of a job that nobody would repeat
	isCloser   atomic.Bool // its work has called CloseFrom

	// The connection's mu guards the rest.
	value    []byte
	valid    bool
	granted  bool
	gone     error
	contexts []*liveContext
	wanted   Range    // of the latest notice
	unseen   *receipt // of the last grant, until its caller has it
}

// A receipt holds back the notices that follow the grant of a conversion.
type receipt struct {
	isSeen bool
	wanted Mode
}

// headStart lets the caller of Convert go on before another goroutine is woken.
const headStart = time.Millisecond

// Check reads the clock, and returns nil if the lock's lease is valid. Otherwise
// its error matches [ErrLost], [ErrUnlocked] or [ErrInDoubt].
// Only after the process has stalled does it wait for the agent, up to 0.5 s.
func (l *Lock) Check() error {
	return describe("lock", l.name, l.state())
}

// Confirm is like Check, but waits while the lock is in doubt. When it has
// returned nil, [Lock.Context] gives a new context for one that has ended.
func (l *Lock) Confirm(ctx context.Context) error {
	return describe("confirm", l.name, l.confirm(ctx))
}

// Mode returns the mode. During a conversion that is what both modes allow.
func (l *Lock) Mode() Mode { return l.certain().mode }

// Range returns the range. During a conversion that is what both ranges cover,
// and its Start is above its End if that is nothing.
func (l *Lock) Range() Range { return l.certain().span }

// Token returns the fencing token, which rises from grant to grant.
// It is 0 in the modes that do not write: NL, CR and PR.
func (l *Lock) Token() uint64 { return l.certain().token }

// Value returns the value that the lock has last read or written. It is not
// valid without [Options.UseValue], or when a writer has died.
func (l *Lock) Value() (value []byte, valid bool) {
	l.conn.mu.Lock()
	defer l.conn.mu.Unlock()
	return append([]byte{}, l.value...), l.valid
}

// Blocking gives the mode that another call wants, when this lock blocks it.
// It needs [Options.Notify], keeps only the latest notice, and is closed with the lock's end.
// A notice that follows a grant comes only after the call with that grant has returned.
func (l *Lock) Blocking() <-chan Mode { return l.blocking }

// WantedRange returns the range of the latest notice of [Lock.Blocking].
func (l *Lock) WantedRange() Range {
	l.conn.mu.Lock()
	defer l.conn.mu.Unlock()
	return l.wanted
}

// Unlock gives the lock back, and returns when others can have it. An error
// that matches [ErrLost] says that the work may have lacked its protection.
// The context limits only the wait: the lock goes back even if it has ended.
func (l *Lock) Unlock(ctx context.Context) error {
	return describe("unlock", l.name, await(ctx, l.release(message{})))
}

// UnlockWithValue is like Unlock, and writes the value from PW or EX.
// If the value is refused, the lock still goes back.
func (l *Lock) UnlockWithValue(ctx context.Context, value []byte) error {
	return describe("unlock", l.name, await(ctx, l.release(message{Value: (*bytes)(&value)})))
}

// release marks the lock as gone, and only then notifies the agent.
func (l *Lock) release(m message) <-chan error {
	c := l.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expire()
	if isKept := l.gone == errClosing && c.ended == nil; l.gone != nil && !isKept {
		l.endLostWork()
		result := make(chan error, 1)
		result <- l.gone
		return result
	}
	l.giveUp(ErrUnlocked)
	l.limitWork(unlockPatience)
	m.Kind, m.Lock, m.Unused = "unlock", l.id, m.Unused && l.isRun && c.revision >= 5
	// The deadline counts until the answer, so that nobody waits for a stopped agent.
	return c.start(&m, func(r *reply) error {
		l.drop(ErrUnlocked)
		if r.Outcome == "unlocked" {
			return nil
		}
		if m.Value != nil {
			c.start(&message{Kind: "unlock", Lock: l.id}, (*reply).failure)
		}
		if lost, ok := l.gone.(*LostError); ok {
			return lost
		}
		return r.failure()
	})
}

func (l *Lock) confirm(ctx context.Context) error {
	for {
		if err := l.state(); err != ErrInDoubt {
			return err
		}
		if err := pause(ctx, 10*time.Millisecond, l.done); err != nil {
			return err
		}
	}
}

func (l *Lock) state() error {
	// In this order, because a pong says nothing about a lock that was lost before it.
	if l.conn.isValid() && !isClosed(l.done) {
		return nil
	}
	l.conn.mu.Lock()
	defer l.conn.mu.Unlock()
	return l.check()
}

func (l *Lock) certain() grant   { return *l.has.Load() }
func (l *Lock) setGrant(g grant) { l.has.Store(&g) }

func await(ctx context.Context, result <-chan error) error {
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-result: // It says more, above all when ctx is that of a lost lock.
		return err
	default:
		return ctx.Err()
	}
}

// The caller of everything below holds the connection's mu.

func (l *Lock) check() error {
	if l.conn.expire(); l.gone == nil && l.conn.inDoubt {
		return ErrInDoubt
	}
	return l.gone
}

func (l *Lock) take(r *reply) {
	l.setGrant(r.grant())
	if r.Value != nil {
		l.value = *r.Value
	}
	if r.Valid != nil {
		l.valid = *r.Valid
	}
}

func (l *Lock) notify(wanted Mode) {
	if l.gone != nil {
		return
	}
	if l.unseen != nil {
		l.unseen.wanted = wanted
		return
	}
	l.offer(wanted)
}

func (l *Lock) offer(wanted Mode) {
	select {
	case <-l.blocking:
	default:
	}
	l.blocking <- wanted
}

// giveUp notifies the program. A loss counts even when an unlock is under way.
func (l *Lock) giveUp(why error) {
	if l.gone == nil {
		close(l.done) // First, so that Check fails for whoever sees a context end.
		l.interrupt(why)
		close(l.blocking)
	}
	if l.gone == nil || l.gone == ErrUnlocked || l.gone == errClosing {
		l.gone = why
	}
}

// drop forgets a lock that the agent no longer has.
func (l *Lock) drop(why error) {
	if l.conn.locks[l.id] == nil {
		return
	}
	if l.gone == ErrUnlocked {
		delete(l.conn.work, l)
	} else if l.granted && l.gone == nil && l.conn.ended == nil {
		l.conn.work[l] = math.MaxInt64 // Without a Work, the unlock shows that the work has ended.
	}
	l.limitWork(workPatience)
	l.giveUp(why)
	delete(l.conn.locks, l.id)
	if l.granted {
		l.conn.held--
	}
}
