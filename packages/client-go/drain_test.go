//go:build unix

package holdfast

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand"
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
				_, err := a.RunOnce(background, t.Name(), RunOnceOptions{DueAt: time.Now().Add(time.Minute), TakeOver: true}, work)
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

func (s *script) work() (*rollback, line) {
	started := make(chan *rollback)
	go func() {
		started <- startRollback(func(work Work) error { return s.client.WithLock(background, "a", nil, work) })
	}()
	s.accept()
	s.say(`"kind":"hello","version":1,"revision":4`)
	request := s.expect("request")
	s.trust()
	s.complete(request, `"outcome":"granted","mode":"EX","token":"7"`)
	return <-started, request
}

func TestHungWorkKeepsALostConnectionForOneLease(t *testing.T) {
	s := newScript(t, Config{})
	r, request := s.work()
	defer close(r.mayEnd)
	equal(t, request["scoped"], true)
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
	r, _ := s.work()
	closed := later(s.client.Close)
	said := <-lines
	close(r.mayEnd)
	equal(t, strings.Contains(said, `["a"]`), true)
	s.complete(s.expect("unlock"), `"outcome":"unlocked"`)
	must(t, <-closed)
}

func TestCloseKeepsALockThatIsHeldForLife(t *testing.T) {
	a, b := twoClients(t)
	lock := take(t, a, nil)
	must(t, a.Close())
	is(t, lock.Context().Err(), context.Canceled)
	time.Sleep(300 * time.Millisecond)
	is(t, try(b, t.Name(), nil), ErrBusy)
	must(t, lock.Unlock(background))
	take(t, b, nil)
	a.links.Wait()
}

func TestWorkThatClosesWaitsOnlyForOthers(t *testing.T) {
	a, b := twoClients(t)
	other := startRollback(func(work Work) error { return a.WithLock(background, t.Name(), nil, work) })
	begun, closed, mayEnd := make(chan bool), make(chan error), make(chan bool)
	closer := func(ctx context.Context, _ *Lock) error {
		begun <- true
		<-ctx.Done()
		closed <- a.CloseFrom(ctx)
		<-mayEnd
		return nil
	}
	go a.WithLock(background, t.Name()+"1", nil, closer)
	go a.WithLock(background, t.Name()+"2", nil, func(ctx context.Context, _ *Lock) error {
		return a.Election(t.Name()+"3", nil).Lead(ctx, "", closer)
	})
	<-begun
	<-begun
	outside := later(a.Close)
	select {
	case <-closed:
		t.Fatal("CloseFrom has not waited for other work")
	case <-time.After(300 * time.Millisecond):
	}
	other.keepsLockUntilItEnds(t, b)
	must(t, <-closed)
	must(t, <-closed)
	is(t, try(b, t.Name()+"1", nil), ErrBusy)
	is(t, try(b, t.Name()+"2", nil), ErrBusy)
	equal(t, len(outside), 0)
	close(mayEnd)
	must(t, <-outside)
}

func TestAContextEndsBeforeItsLockPassesOn(t *testing.T) {
	a, b := twoClients(t)
	ends := []func() error{
		func() error { return nil },
		func() error { return errors.New("failed") },
		func() error { panic("bug") },
	}
	for at, end := range ends {
		name := fmt.Sprint(t.Name(), at)
		var successor <-chan error
		func() {
			defer func() { recover() }()
			a.Election(name, nil).Lead(background, "", func(ctx context.Context, _ *Lock) error {
				loop, cancel := context.WithCancel(ctx)
				t.Cleanup(cancel)
				successor = later(func() error {
					return b.Election(name, nil).Lead(background, "", func(context.Context, *Lock) error { return loop.Err() })
				})
				return end()
			})
		}()
		is(t, <-successor, context.Canceled)
	}
}

// The model: Close spares exactly the chains of nested work that have a run without TakeOver.
func TestCloseLetsABegunRunFinish(t *testing.T) {
	for seed := int64(0); seed < 12; seed++ {
		random := rand.New(rand.NewSource(seed))
		a, _ := twoClients(t)
		name := fmt.Sprint(t.Name(), seed)
		begun, mayEnd := make(chan bool), make(chan struct{})
		var results []<-chan error
		for chain := 0; chain < 3; chain++ {
			name, isSpared := fmt.Sprint(name, "/", chain), false
			var work Work = func(ctx context.Context, _ *Lock) error {
				begun <- true
				<-mayEnd
				err := a.WithLock(ctx, name+" late", nil, nothing)
				if (err == nil) != isSpared || (ctx.Err() == nil) != isSpared {
					t.Errorf("%s: spared is %v, but got %v and %v", name, isSpared, err, ctx.Err())
				}
				return nil
			}
			for depth := random.Intn(3); depth >= 0; depth-- {
				inner, name, kind := work, fmt.Sprint(name, "/", depth), random.Intn(4)
				isSpared = isSpared || kind == 0
				work = func(ctx context.Context, _ *Lock) error {
					if kind >= 2 {
						return a.WithLock(ctx, name, nil, inner)
					}
					_, err := a.RunOnce(ctx, name, RunOnceOptions{Every: 1000 * time.Hour, TakeOver: kind == 1}, inner)
					return err
				}
			}
			results = append(results, later(func() error { return work(background, nil) }))
			<-begun
		}
		witness := take(t, a, &Options{Mode: NL}).Context().Done()
		closed := later(a.Close)
		<-witness
		is(t, try(a, name, nil), ErrClosed) // It waits for the mutex, and so for all signals.
		close(mayEnd)
		for _, result := range results {
			if err := <-result; err != nil {
				is(t, err, context.Canceled) // A signalled job has not waited for its marker.
			}
		}
		must(t, <-closed)
	}
}
