package holdfast

import (
	"context"
	"errors"
	"log"
	"time"
)

// An Election chooses one leader among programs in any language.
type Election struct {
	client      *Client
	space, name string
}

// A Leader is the winner of an election. The zero value means that nobody leads.
type Leader struct {
	About string // what it gave to [Election.Campaign]
	Token uint64 // the fencing token of its term
}

// Election names an election. The scope may be nil.
func (c *Client) Election(name string, scope *Scope) *Election {
	return &Election{c, orZero(scope).Space, name}
}

// Lead runs work in each term of this program. After a lost term it waits for
// work to return, and campaigns again. When work returns within its term, the
// program resigns, and Lead returns that error. When the context ends or the
// client is closed, Lead returns nil, unless work fails for another reason.
func (e *Election) Lead(ctx context.Context, about string, work Work) error {
	m := named("lead", e.space, e.name)
	m.About, m.Scoped = about, true
	isStopped := func() bool { return ctx.Err() != nil || isClosed(e.client.closed) }
	// A call after the stop must fail, or a loop around it would spin.
	for wasOpen := !isStopped(); ; {
		lock, err := e.client.acquire(ctx, e.name, m)
		own, hasEnded := err, false
		if err == nil {
			err = lock.runAndRelease(ctx, func(ctx context.Context, term *Lock) error {
				own = work(ctx, term)
				hasEnded = ctx.Err() != nil // also in doubt
				return own
			}, message{})
		} else {
			err = describe("campaign for", e.name, err)
		}
		isEnd := own == nil || errors.Is(own, ErrLost) || errors.Is(own, ErrClosed) || errors.Is(own, ErrInDoubt) ||
			errors.Is(own, context.Canceled) || ctx.Err() != nil && errors.Is(own, ctx.Err())
		switch {
		case isStopped() && wasOpen && (isEnd || lock == nil):
			return nil
		case isStopped():
			return err
		case lock == nil && (errors.Is(err, ErrNoAgent) || errors.Is(err, ErrUnreachable) || errors.Is(err, ErrLost)):
			pause(ctx, time.Second, e.client.closed)
		case lock == nil || !hasEnded && !errors.Is(lock.state(), ErrLost):
			return err
		case !isEnd:
			log.Printf("holdfast: work has failed after its term of %q: %v", e.name, own)
		}
	}
}

// Campaign waits until this program leads, for a single term. The followers
// see about, such as an address, of up to 980 bytes. The term lasts as long as the lock, which cannot
// be converted and has no value. Unlock it to resign.
func (e *Election) Campaign(ctx context.Context, about string) (*Lock, error) {
	m := named("lead", e.space, e.name)
	m.About = about
	lock, err := e.client.acquire(ctx, e.name, m)
	return lock, describe("campaign for", e.name, err)
}

// Leader returns who leads now.
func (e *Election) Leader(ctx context.Context) (Leader, error) {
	return e.ask(ctx, nil)
}

// Next waits until the leader differs from the known one. To follow an
// election, call it in a loop with its last result. It may skip a short term.
func (e *Election) Next(ctx context.Context, known Leader) (Leader, error) {
	return e.ask(ctx, &known.Token)
}

func (e *Election) ask(ctx context.Context, known *uint64) (Leader, error) {
	m := named("leader", e.space, e.name)
	m.Known = known
	answer, err := e.client.query(ctx, m)
	if err != nil {
		return Leader{}, describe("leader of", e.name, err)
	}
	return Leader{answer.About, answer.Token}, nil
}
