//go:build unix

package holdfast

import (
	"context"
	"log"
	"os"
	"strings"
	"testing"
	"time"
)

// A rollback runs work that goes on after its context has ended, until the test lets it return.
type rollback struct {
	signalled, mayEnd chan struct{}
	result            <-chan error
}

func startRollback(run func(Work) error) *rollback {
	r, started := &rollback{signalled: make(chan struct{}), mayEnd: make(chan struct{})}, make(chan struct{})
	r.result = later(func() error {
		return run(func(ctx context.Context, _ *Lock) error {
			close(started)
			<-ctx.Done()
			close(r.signalled)
			<-r.mayEnd
			return nil
		})
	})
	<-started
	return r
}

func callbacks(t *testing.T, test func(t *testing.T, a, b *Client, r *rollback)) {
	for _, kind := range []string{"WithLock", "RunOnce"} {
		t.Run(kind, func(t *testing.T) {
			a, b := twoClients(t)
			test(t, a, b, startRollback(func(work Work) error {
				if kind == "WithLock" {
					return a.WithLock(background, t.Name(), nil, work)
				}
				_, err := a.RunOnce(background, t.Name(), RunOnceOptions{DueAt: time.Now().Add(time.Minute)}, work)
				return err
			}))
		})
	}
}

func (r *rollback) keepsLockUntilItEnds(t *testing.T, rival *Client) {
	t.Helper()
	<-r.signalled
	time.Sleep(300 * time.Millisecond)
	err := try(rival, t.Name(), nil)
	close(r.mayEnd)
	is(t, err, ErrBusy)
	// Far less than the lease, after which the lock would be free anyway.
	soon, cancel := context.WithTimeout(background, 6*time.Second)
	defer cancel()
	ask(soon, rival, t.Name(), nil).granted(t)
}

func revoke(t *testing.T, args ...string) <-chan error {
	return later(func() error {
		operate(t, append(args, "--yes")...)
		return nil
	})
}

func TestCloseWaitsForWork(t *testing.T) {
	callbacks(t, func(t *testing.T, a, b *Client, r *rollback) {
		waiter, closed := ask(background, a, t.Name(), nil), later(a.Close)
		is(t, <-waiter.result, ErrClosed)
		is(t, try(a, "new", nil), ErrClosed)
		equal(t, len(closed), 0)
		r.keepsLockUntilItEnds(t, b)
		must(t, <-r.result)
		must(t, <-closed)
	})
}

func TestARevocationWaitsForWork(t *testing.T) {
	callbacks(t, func(t *testing.T, a, b *Client, r *rollback) {
		released := revoke(t, "release", t.Name(), "--force")
		<-r.signalled
		must(t, try(a, t.Name()+" beside", nil))
		r.keepsLockUntilItEnds(t, b)
		is(t, <-r.result, ErrRevoked)
		<-released
	})
}

func TestTheEndOfASessionWaitsForWork(t *testing.T) {
	callbacks(t, func(t *testing.T, _, b *Client, r *rollback) {
		holders, err := b.Holders(background, t.Name(), nil)
		must(t, err)
		ended := revoke(t, "end-session", holders[0].Session)
		r.keepsLockUntilItEnds(t, b)
		is(t, <-r.result, ErrRevoked)
		<-ended
	})
}

func (s *script) work(revision int) (*rollback, line) {
	started := make(chan *rollback)
	go func() {
		started <- startRollback(func(work Work) error { return s.client.WithLock(background, "a", nil, work) })
	}()
	s.accept()
	s.say(`"kind":"hello","version":1,"revision":%d`, revision)
	request := s.expect("request")
	s.trust()
	s.complete(request, `"outcome":"granted","mode":"EX","token":"7"`)
	return <-started, request
}

func TestHungWorkKeepsALostConnectionForOneLease(t *testing.T) {
	s := newScript(t, Config{})
	r, request := s.work(3)
	defer close(r.mayEnd)
	equal(t, request["scoped"], nil) // That agent would refuse the field.
	s.say(`"kind":"closed","reason":"revoked"`)
	<-r.signalled
	s.pass(workPatience - 1)
	equal(t, len(s.client.conn.runningWork()), 1)
	s.pass(1)
	s.expect("end")
}

type logLines chan string

func (lines logLines) Write(text []byte) (int, error) {
	lines <- string(text)
	return len(text), nil
}

func TestALongCloseSaysForWhatItWaits(t *testing.T) {
	s, lines := newScript(t, Config{}), make(logLines, 9)
	log.SetOutput(lines)
	defer log.SetOutput(os.Stderr)
	r, _ := s.work(4)
	closed := later(s.client.Close)
	said := <-lines
	close(r.mayEnd)
	equal(t, strings.Contains(said, `["a"]`), true)
	s.complete(s.expect("unlock"), `"outcome":"unlocked"`)
	must(t, <-closed)
}
