package holdfast

import (
	"context"
	"fmt"
	"unicode/utf8"
)

// A Semaphore limits how many work at once, in all programs and languages.
type Semaphore struct {
	client      *Client
	space, name string
	slots       int
}

// Semaphore names a semaphore of 1 to 1,000 slots. All its users must give the
// same number. The scope may be nil.
func (c *Client) Semaphore(name string, slots int, scope *Scope) *Semaphore {
	return &Semaphore{c, orZero(scope).Space, name, slots}
}

// Acquire waits for weight slots. They are held, lost and unlocked as one
// lock, which cannot be converted and has no value.
func (s *Semaphore) Acquire(ctx context.Context, weight int) (*Lock, error) {
	return s.acquire(ctx, weight, false)
}

// TryAcquire is like Acquire, but fails with [ErrBusy] instead of waiting.
func (s *Semaphore) TryAcquire(ctx context.Context, weight int) (*Lock, error) {
	return s.acquire(ctx, weight, true)
}

// InUse returns how many slots all programs hold. The answer may be out of
// date when it arrives.
func (s *Semaphore) InUse(ctx context.Context) (int, error) {
	query := named("in-use", s.space, s.name)
	query.Slots = &s.slots
	answer, err := s.client.query(ctx, query)
	if err != nil {
		return 0, describe("slots of", s.name, err)
	}
	return answer.Count, nil
}

func (s *Semaphore) acquire(ctx context.Context, weight int, try bool) (*Lock, error) {
	if !utf8.ValidString(s.name) {
		return nil, describe("acquire", s.name, fmt.Errorf("%w: the name must be UTF-8", ErrRefused))
	}
	lock, err := s.client.acquire(ctx, s.name, message{
		Kind: "slot", Name: s.name, SpaceHex: bytes(s.space),
		Slots: &s.slots, Weight: &weight, NoQueue: try,
	})
	return lock, describe("acquire", s.name, err)
}
