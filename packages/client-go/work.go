package holdfast

import (
	"context"
	"errors"
	"time"
)

// Work runs under a lock. Its context ends with the caller's or with the lock.
// After a revocation, others get the lock when it has returned, or after 10 s.
// A call with that context is nested in this lock and in all around it.
type Work func(ctx context.Context, lock *Lock) error

// WithLock waits for a lock, runs work, and unlocks, also after a panic. It
// returns the error of work. If the lock was lost meanwhile, the error matches
// [ErrLost], too. The context limits both the wait and the work.
func (c *Client) WithLock(ctx context.Context, name string, options *Options, work Work) error {
	m := orZero(options).request(name, false)
	m.Scoped = true
	lock, err := c.acquire(ctx, name, m)
	if err != nil {
		return describe("lock", name, err)
	}
	return lock.runAndRelease(ctx, work, message{})
}

// RunOnceOptions name the run of a job. Set one of Every, Tick and AtLeast.
// With none, the others stay away only while the job runs.
type RunOnceOptions struct {
	// Every runs the job once in each period of this length, however often it is
	// called. Periods count from 1970 in UTC.
	Every time.Duration
	// Tick runs the job once for each value: a name such as "2027-01", or the
	// planned time as [time.RFC3339].
	Tick string
	// AtLeast is for a job without a schedule: no other run starts within this time.
	AtLeast time.Duration
	// Space is the lockspace. The default is "default".
	Space string
	// DueAt is the time of the call for Every or AtLeast. The default is now.
	DueAt time.Time
	// TakeOver makes the others wait. One starts the job again if it fails or its program dies.
	TakeOver bool
}

// request passes on all that is set, so that the agent refuses what conflicts.
func (o RunOnceOptions) request(name string) message {
	m, every, atLeast := named("run-once", o.Space, name), o.Every.Milliseconds(), o.AtLeast.Milliseconds()
	m.Tick, m.TakeOver, m.Scoped = o.Tick, o.TakeOver, true
	if o.Every != 0 {
		m.EveryMs = &every
	}
	if o.AtLeast != 0 || o.Every == 0 && o.Tick == "" {
		m.AtLeastMs = &atLeast
	}
	if !o.DueAt.IsZero() {
		m.DueAt = o.DueAt.UnixMilli()
	} else if o.Tick == "" {
		m.DueAt = time.Now().UnixMilli()
	}
	return m
}

// RunOnce runs a job once for its period or tick, whatever becomes of the
// program that has begun it. Only TakeOver repeats a job. When the job has ended,
// it reports whether that was here, with the errors of [Client.WithLock]. While
// the cluster is away it waits: to the end of the period, an hour for a tick, or
// half of AtLeast, and at least 30 s. Then it fails with [ErrTooLate]. With TakeOver,
// a job that is done but has no marker reports true and an error: it may run again.
//
// False without an error means that this very run has begun elsewhere. A period or
// planned time is also skipped, and logged, while an earlier run is still at work.
// Any other call waits for its turn.
//
// Nobody repeats a job without TakeOver, so it outlasts [Client.Close] and the
// cancellation of ctx. It ends with the deadline of ctx, and with the context of
// other work in which it is nested.
func (c *Client) RunOnce(ctx context.Context, name string, o RunOnceOptions, job Work) (ran bool, err error) {
	m := o.request(name)
	lock, err := c.acquire(ctx, name, m)
	deadline, isLimited := ctx.Deadline()
	if _, isLate := err.(*timeout); isLate && (!isLimited || time.Now().Before(deadline)) {
		err = ErrTooLate
	}
	if err == ErrBusy {
		return false, nil
	} else if err != nil {
		return false, describe("run", name, err)
	}
	if !o.TakeOver && len(locksOf(ctx)) == 0 {
		ctx = uncancelled{ctx}
		if isLimited {
			var cancel context.CancelFunc
			ctx, cancel = context.WithDeadline(ctx, deadline)
			defer cancel()
		}
	}
	err, unlockErr := lock.runAndUnlock(ctx, func(ctx context.Context, lock *Lock) error {
		ran = true
		return job(ctx, lock)
	}, message{Done: true})
	if err == nil && o.TakeOver && !errors.Is(unlockErr, ErrUnlocked) {
		err = describe("store the marker of the finished job", name, unlockErr)
	}
	return ran, err
}

// uncancelled is context.WithoutCancel, which Go 1.19 lacks.
type uncancelled struct{ context.Context }

func (uncancelled) Deadline() (time.Time, bool) { return time.Time{}, false }
func (uncancelled) Done() <-chan struct{}       { return nil }
func (uncancelled) Err() error                  { return nil }

// runAndRelease ignores how the unlock ends: after the work, a loss is harmless.
func (l *Lock) runAndRelease(ctx context.Context, work Work, success message) error {
	err, _ := l.runAndUnlock(ctx, work, success)
	return err
}

// runAndUnlock unlocks with the fields of success only if work has succeeded.
func (l *Lock) runAndUnlock(ctx context.Context, work Work, success message) (err, unlockErr error) {
	defer l.release(message{}) // for a panic
	hasBegun := false
	err = l.run(ctx, func(ctx context.Context, lock *Lock) error {
		hasBegun = true
		return work(ctx, lock)
	})
	state := l.Check()
	// Close keeps the lock for the work, so it does not turn a success into a loss.
	isHarmless := errors.Is(state, ErrUnlocked) || err == nil && errors.Is(state, errClosing)
	if state != nil && !isHarmless {
		if err == nil {
			err = state
		} else if !errors.Is(err, errors.Unwrap(state)) {
			err = both{state, err}
		}
	}
	if err != nil {
		success = message{Unused: !hasBegun}
	}
	return err, await(ctx, l.release(success))
}
