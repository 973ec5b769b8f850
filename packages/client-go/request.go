package holdfast

import (
	"context"
	"errors"
	"log"
	"math"
	"time"
)

const (
	// How long after its deadline a call waits to learn whether the lock was busy.
	reasonPatience = 250 * time.Millisecond
	timeoutMax     = 240 * time.Hour
)

// errCrowded means that the agent has no room for another waiting call.
var errCrowded = errors.New("crowded")

// acquire makes a call that ends with a lock.
func (c *Client) acquire(ctx context.Context, name string, m message) (lock *Lock, err error) {
	defaults := c.defaultsOf(m)
	// A timeout that suits requests would end a campaign, or cost a job its run, in each short outage.
	if m.Kind == "lead" || m.Kind == "run-once" {
		defaults = Defaults{}
	} else if m.Kind == "request" && m.Label == "" {
		m.Label = defaults.Label
	}
	ctx, cancel := defaults.limit(ctx)
	defer cancel()
	err = c.retry(ctx, func(conn *connection) (err error) {
		for failures := 0; ; failures++ {
			if lock, err = conn.request(ctx, name, m); err != errCrowded {
				return err
			}
			if err := pause(ctx, backoff(failures+3, 10*time.Second), conn.done); err != nil {
				return err
			}
		}
	})
	if lock != nil {
		lock.defaults = defaults
	}
	return lock, err
}

// query makes a call that ends with an answer.
func (c *Client) query(ctx context.Context, m message) (answer *reply, err error) {
	if m.Known == nil {
		var cancel context.CancelFunc
		ctx, cancel = c.defaultsOf(m).limit(ctx)
		defer cancel()
	}
	err = c.retry(ctx, func(conn *connection) (err error) {
		answer, err = conn.query(ctx, m)
		return err
	})
	return answer, err
}

func (c *connection) request(ctx context.Context, name string, m message) (*Lock, error) {
	l := &Lock{
		conn: c, name: name, useValue: m.UseValue, notifies: m.Notify, isScoped: m.Scoped,
		blocking: make(chan Mode, 1), turn: make(chan struct{}, 1), done: make(chan struct{}),
	}
	l.isRun = m.Kind == "run-once"
	l.nest, l.mustFinish = append([]*Lock{l}, locksOf(ctx)...), l.isRun && !m.TakeOver
	m.nest = l.nest
	m.Holds, m.Inferred = l.holds(ctx)
	waits, probe := !m.NoQueue, m
	// The agent finds no deadlock for a slot with a timeout, so a try tells afterwards whether it was busy.
	mustProbe := waits && m.Kind == "slot" && m.Holds != ""
	m.Scoped = true // The agent keeps each lost lock until its unlock.
	c.mu.Lock()
	// Near the agent's limit a request polls. To wait for room could hang: all
	// the others may be waiting for a lock that this caller holds.
	isCrowded := m.Kind == "request" && len(c.calls) >= c.callsMax*9/10
	m.NoQueue = m.NoQueue || isCrowded
	if !mustProbe {
		m.limitBy(ctx)
	}
	l.newContext()
	c.serial++
	l.id, m.Lock, c.locks[c.serial] = c.serial, c.serial, l
	result := c.start(&m, func(r *reply) error {
		if isCrowded && (r.Code == "quota" || r.Outcome == "denied" && waits) {
			l.drop(errCrowded)
		}
		return l.settleRequest(r)
	})
	c.mu.Unlock()
	err := m.await(ctx, result)
	if err == nil {
		err = l.confirm(ctx) // The grant may have come after the deadline.
	}
	if err == nil {
		return l, nil
	}
	l.release(message{Unused: true})
	if mustProbe && err == context.DeadlineExceeded && c.isDenied(name, probe) {
		err = &timeout{isBusy: true}
	}
	return nil, err
}

func (c *connection) isDenied(name string, m message) bool {
	ctx, cancel := context.WithTimeout(context.Background(), reasonPatience)
	defer cancel()
	m.NoQueue = true
	l, err := c.request(ctx, name, m)
	if err == nil {
		l.release(message{})
	}
	return err == ErrBusy
}

// limitBy lets the cluster end the wait at the deadline, so that it says why.
func (m *message) limitBy(ctx context.Context) {
	deadline, _ := ctx.Deadline()
	if left := time.Until(deadline); left > 0 && left < timeoutMax && !m.NoQueue {
		m.TimeoutMs = left.Milliseconds() + 1
	}
}

// await waits a little beyond the deadline for the reason of a timeout.
func (m *message) await(ctx context.Context, result <-chan error) error {
	err := await(ctx, result)
	if err != context.DeadlineExceeded || m.TimeoutMs == 0 {
		return err
	}
	late, cancel := context.WithTimeout(context.Background(), reasonPatience)
	defer cancel()
	if reason, ok := await(late, result).(*timeout); ok {
		return reason
	}
	return err
}

func (l *Lock) settleRequest(r *reply) error {
	if l.isRun && r.Outcome == "denied" && r.Code == "busy" {
		log.Printf("holdfast: the job %q has missed a run: %s", l.name, r.Reason)
	}
	if r.Outcome != "granted" {
		l.drop(r.failure())
	} else if l.gone == nil {
		l.take(r)
		l.granted = true
		l.conn.held++
		if l.isScoped {
			l.conn.work[l] = math.MaxInt64
		}
	}
	return l.gone
}

func (c *connection) query(ctx context.Context, m message) (*reply, error) {
	var completion *reply
	m.nest = locksOf(ctx)
	c.mu.Lock()
	c.serial++
	m.Lock = c.serial
	result := c.start(&m, func(r *reply) error {
		if completion = r; r.Outcome == "done" {
			return nil
		}
		return r.failure()
	})
	c.mu.Unlock()
	err := await(ctx, result)
	if err == nil {
		return completion, nil
	}
	c.withdraw(&m)
	return nil, err
}

// withdraw cancels a call, if it is still open.
func (c *connection) withdraw(m *message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.calls[m.Call] != nil {
		c.start(&message{Kind: "cancel", Lock: m.Lock}, (*reply).failure)
	}
}
