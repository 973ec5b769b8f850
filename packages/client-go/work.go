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

// RunOnceOptions say how other programs are kept from starting a job.
type RunOnceOptions struct {
	// AtLeast is for how long after its start nobody else starts the job. Make it
	// twice the skew of the clocks or more, and less than the time between runs.
	AtLeast time.Duration
	// Space is the lockspace. The default is "default".
	Space string
	// DueAt is when the timer was due. The default is now.
	DueAt time.Time
	// TakeOver makes the others wait. One starts the job again if it fails or its program dies.
	TakeOver bool
	// ReturnEarly returns with the end of the job, not after AtLeast.
	ReturnEarly bool
}

// RunOnce runs a job, unless another program runs it or has started it less
// than AtLeast ago, whatever has become of that program. Only TakeOver repeats
// a job. It reports whether the job ran here, with the errors of
// [Client.WithLock], and returns at once when the job fails. It fails with
// [ErrTooLate] when no node could grant within half of AtLeast after DueAt, or
// the marker was not stored within all of it. There AtLeast counts as 2 s or more.
func (c *Client) RunOnce(ctx context.Context, name string, o RunOnceOptions, job Work) (ran bool, err error) {
	if o.DueAt.IsZero() {
		o.DueAt = time.Now()
	}
	m, atLeast := named("run-once", o.Space, name), o.AtLeast.Milliseconds()
	m.AtLeastMs, m.DueAt, m.Scoped = &atLeast, o.DueAt.UnixMilli(), true
	m.TakeOver, m.LeaveMark, m.ReturnEarly = o.TakeOver, true, o.ReturnEarly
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
	err = lock.runAndRelease(ctx, func(ctx context.Context, lock *Lock) error {
		ran = true
		return job(ctx, lock)
	}, message{Done: true})
	return ran, err
}

// runAndRelease unlocks with the fields of success only if work has succeeded.
func (l *Lock) runAndRelease(ctx context.Context, work Work, success message) error {
	defer l.release(message{}) // for a panic
	err := l.run(ctx, work)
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
		success = message{}
	}
	await(ctx, l.release(success)) // The work is over, so a loss from now on is harmless.
	return err
}
