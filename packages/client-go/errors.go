package holdfast

import (
	"context"
	"errors"
	"fmt"
)

// Test for these errors with [errors.Is]. A call whose context has ended wraps
// the error of that context. After a deadline it also matches either [ErrBusy]
// or [ErrUnavailable].
var (
	// ErrLost matches each [LostError].
	ErrLost = errors.New("lost")
	// ErrRevoked matches a loss by an operator's command, or by a change of rights.
	ErrRevoked = errors.New("revoked")
	// ErrExpired matches a loss because program, agent or cluster was silent for too long.
	ErrExpired = errors.New("lease expired")
	// ErrDisconnected matches a loss because the agent has ended.
	ErrDisconnected = errors.New("agent gone")
	// ErrTooLate means that [Client.RunOnce] cannot know whether the job has run elsewhere.
	ErrTooLate = errors.New("too late; the job may have run elsewhere")
	// ErrInDoubt comes only with [Config.MayBlock].
	ErrInDoubt = errors.New("in doubt until the agent answers; call Confirm")
	// ErrUnlocked means that the program has given the lock back.
	ErrUnlocked = errors.New("unlocked already")
	// ErrBusy means that a holder or an earlier waiter was in the way of a try, or until the deadline.
	ErrBusy = errors.New("busy")
	// ErrUnavailable means that the cluster could not grant in time. The name may be free.
	ErrUnavailable = errors.New("cluster unavailable")
	// ErrDeadlock means that the call would have waited for ever.
	ErrDeadlock = errors.New("deadlock; unlock and begin again")
	// ErrRefused means a wrong call or token, a missing right, or a limit.
	ErrRefused = errors.New("refused")
	// ErrNoAgent means that no agent listens, or that none could be started.
	ErrNoAgent = errors.New("no agent")
	// ErrUnreachable means that no node has answered the agent.
	ErrUnreachable = errors.New("cluster unreachable")
	// ErrClosed means that the program has closed its client.
	ErrClosed = errors.New("client closed")
)

// A LostError says why a lock or a request was lost.
type LostError struct {
	Reason string // a code, such as "revoked" or "expired"
	Detail string // a sentence for people, or empty
}

// Error gives the reason and the detail.
func (e *LostError) Error() string {
	if e.Detail == "" {
		return fmt.Sprintf("lost (%s)", e.Reason)
	}
	return fmt.Sprintf("lost (%s): %s", e.Reason, e.Detail)
}

// Unwrap returns [ErrLost].
func (e *LostError) Unwrap() error { return ErrLost }

// Is matches [ErrRevoked], [ErrExpired], [ErrDisconnected] or [ErrClosed], by the reason.
func (e *LostError) Is(target error) bool { return target == causes[e.Reason] }

var causes = map[string]error{
	"revoked":         ErrRevoked,
	"expired":         ErrExpired,
	"stalled":         ErrExpired,
	"session-expired": ErrExpired,
	"disconnected":    ErrDisconnected,
	"agent-stopped":   ErrDisconnected,
	"closed":          ErrClosed,
}

// both matches two errors. Go 1.19 has no errors.Join.
type both struct{ first, second error }

func (b both) Error() string        { return b.first.Error() + ": " + b.second.Error() }
func (b both) Is(target error) bool { return errors.Is(b.first, target) }
func (b both) As(target any) bool   { return errors.As(b.first, target) }
func (b both) Unwrap() error        { return b.second }

// A timeout is the agent's word on why a wait has lasted until its deadline.
type timeout struct {
	isBusy bool
	detail string
}

func (t *timeout) kind() error {
	if t.isBusy {
		return ErrBusy
	}
	return ErrUnavailable
}

func (t *timeout) Error() string {
	text := both{t.kind(), context.DeadlineExceeded}.Error()
	if t.detail == "" {
		return text
	}
	return text + ": " + t.detail
}
func (t *timeout) Is(target error) bool { return target == t.kind() }
func (t *timeout) Unwrap() error        { return context.DeadlineExceeded }

// forCaller translates the end of a connection for a caller who had no lock yet.
func forCaller(err error) error {
	lost, ok := err.(*LostError)
	switch {
	case ok && lost.Reason == "refused":
		return fmt.Errorf("%w: %s", ErrRefused, lost.Detail)
	case ok && lost.Reason == "unreachable":
		return fmt.Errorf("%w: %s", ErrUnreachable, lost.Detail)
	case ok && lost.Reason == "closed":
		return ErrClosed
	}
	return err
}

// failure is the error of a completion that has another outcome than was wanted.
func (r *reply) failure() error {
	switch r.Outcome {
	case "denied":
		return ErrBusy
	case "deadlock":
		if r.Reason != "" {
			return fmt.Errorf("%w: %s", ErrDeadlock, r.Reason)
		}
		return ErrDeadlock
	case "timed-out":
		return &timeout{r.Code != "unavailable", r.Reason}
	case "unlocked":
		return ErrUnlocked
	case "lost":
		return &LostError{"revoked", r.Reason}
	case "refused":
		return fmt.Errorf("%w: %s", ErrRefused, r.Reason)
	}
	return fmt.Errorf("%w: the call has ended as %q", ErrRefused, r.Outcome)
}

func describe(verb, name string, err error) error {
	if err == nil {
		return nil
	}
	if _, isExplained := err.(*timeout); !isExplained && isOutage(err) {
		err = both{ErrUnavailable, err}
	}
	return fmt.Errorf("holdfast: %s %q: %w", verb, name, err)
}

func isOutage(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, ErrUnreachable) || err == ErrTooLate
}
