package holdfast

import (
	"context"
	"fmt"
	"strconv"
	"strings"
)

// The agent reads no more of a call's held locks.
const holdsMax = 64

// Context returns a context that ends when the lock is lost, in doubt, or
// unlocked. From Go 1.20 on, context.Cause says why. Its Err and Done read the
// clock, so they are right even after the process was stopped. A derived
// context ends by a timer at the lease's deadline, as with context.WithDeadline.
//
// [Client.WithLock] or a recipe with this context is nested in the lock, and may
// get [ErrDeadlock] after 30 s. [Client.Lock] and [Lock.Convert] just wait.
func (l *Lock) Context() context.Context {
	if ctx := l.ctx.Load(); ctx.Err() == nil {
		return ctx
	}
	l.conn.mu.Lock()
	defer l.conn.mu.Unlock()
	if l.check() == nil && l.ctx.Load().Context.Err() != nil {
		l.newContext() // A doubt is over.
	}
	return l.ctx.Load()
}

// A lockContext ends with each of its locks, of which the innermost is the first.
type lockContext struct {
	context.Context
	locks []*Lock
}

type (
	locksKey struct{}
	workKey  struct{}
)

func (c *lockContext) Done() <-chan struct{} {
	for _, lock := range c.locks {
		if !lock.isWatched.Load() {
			lock.isWatched.Store(true)
		}
	}
	c.readClocks()
	return c.Context.Done()
}

func (c *lockContext) Err() error {
	c.readClocks()
	// The standard Err takes a mutex. A loop that is preempted with it would delay the end.
	if !isClosed(c.Context.Done()) {
		return nil
	}
	return c.Context.Err()
}

func (c *lockContext) Value(key any) any {
	if key == (locksKey{}) {
		return c.locks
	}
	return c.Context.Value(key)
}

func (c *lockContext) readClocks() {
	for _, lock := range c.locks {
		lock.conn.readClock()
	}
}

// locksOf returns the locks whose end cancels ctx. A call with that context
// cannot succeed by waiting for their release, whichever goroutine makes it.
func locksOf(ctx context.Context) []*Lock {
	locks, _ := ctx.Value(locksKey{}).([]*Lock)
	if locks == nil || ctx.Done() == nil {
		return nil
	}
	// A detached context keeps its values. Below a new timeout only its name shows that.
	if named, ok := ctx.(fmt.Stringer); ok && strings.Contains(named.String(), ".WithoutCancel") {
		return nil
	}
	return locks
}

// onlyInWork hides the locks of a context that no [Work] was given. A lock's own
// context may have gone to a goroutine for which the holder does not wait.
func onlyInWork(ctx context.Context) context.Context {
	if ctx.Value(locksKey{}) == nil || ctx.Value(workKey{}) != nil {
		return ctx
	}
	return context.WithValue(ctx, locksKey{}, nil)
}

// holds gives the fields of these names for a call on the lock. A context proves
// no wait: it may have gone to a goroutine for which the holder does not wait.
func (l *Lock) holds(ctx context.Context) (holds string, inferred bool) {
	var numbers []string
	for _, outer := range locksOf(ctx) {
		if outer != l && outer.conn == l.conn && len(numbers) < holdsMax {
			numbers = append(numbers, strconv.FormatInt(outer.id, 10))
		}
	}
	return strings.Join(numbers, ","), len(numbers) > 0
}

// A fixedDone has a Done that takes no mutex. A context calls that of its
// parent when it is cancelled, which a lock does with the connection's mu.
type fixedDone struct {
	context.Context
	done <-chan struct{}
}

func (c fixedDone) Done() <-chan struct{} { return c.done }

// run calls work with a context that ends with ctx or with the lock.
func (l *Lock) run(ctx context.Context, work Work) error {
	inner, cancel := withCause(fixedDone{ctx, ctx.Done()})
	l.conn.mu.Lock()
	err := l.check()
	if err == nil {
		l.endWith(cancel)
	}
	l.conn.mu.Unlock()
	if err != nil {
		cancel(err)
		return describe("lock", l.name, err)
	}
	inner = context.WithValue(inner, workKey{}, true)
	return work(&lockContext{inner, append([]*Lock{l}, locksOf(ctx)...)}, l)
}

// The caller of everything below holds the connection's mu.

func (l *Lock) newContext() {
	ctx, cancel := withCause(context.Background())
	l.endWith(cancel)
	l.ctx.Store(&lockContext{ctx, []*Lock{l}})
}

func (l *Lock) endWith(cancel func(error)) {
	node := &liveContext{lock: l, cancel: cancel}
	l.contexts = append(l.contexts, node)
	insertAfter(&l.conn.contexts, node)
}

// interrupt ends the lock's contexts.
func (l *Lock) interrupt(why error) {
	for _, node := range l.contexts {
		node.cancel(describe("lock", l.name, why))
		unlink(node)
	}
	l.contexts = nil
}
