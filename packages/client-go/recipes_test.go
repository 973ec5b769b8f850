//go:build unix

package holdfast

import (
	"context"
	"errors"
	"log"
	"os"
	"strings"
	"sync"
	"testing"
	"time"
)

func nothing(context.Context, *Lock) error { return nil }

func TestABackgroundGoroutineFailsNobody(t *testing.T) {
	a, b := twoClients(t)
	held, inner := take(t, a, nil), t.Name()+"/inner"
	var goroutine <-chan error
	must(t, b.WithLock(background, inner, nil, func(ctx context.Context, _ *Lock) error {
		goroutine = later(func() error { return a.WithLock(held.Context(), inner, nil, nothing) })
		time.AfterFunc(3*time.Second, func() { held.Unlock(background) })
		return b.WithLock(ctx, t.Name(), nil, nothing)
	}))
	equal(t, errors.Is(<-goroutine, ErrDeadlock), false)
}

// Each cycle lasts 30 s, so they all wait at once.
func TestEachCycleHasOneVictim(t *testing.T) {
	a, b := twoClients(t)
	var inside sync.WaitGroup
	inside.Add(5)
	nest := func(client *Client, outer, inner string) <-chan error {
		return later(func() error {
			return client.WithLock(background, outer, nil, func(ctx context.Context, _ *Lock) error {
				inside.Done()
				inside.Wait()
				return client.WithLock(ctx, outer+"/between", nil, func(ctx context.Context, _ *Lock) error {
					return client.WithLock(ctx, inner, nil, nothing)
				})
			})
		})
	}
	oneName := nest(a, "same", "same")
	oppositeOrders := [][2]<-chan error{
		{nest(a, "left", "right"), nest(a, "right", "left")},
		{nest(a, "up", "down"), nest(b, "down", "up")},
	}

	reader := take(t, a, &Options{Mode: PR})
	must(t, a.WithLock(reader.Context(), t.Name(), &Options{Mode: PR}, nothing))
	must(t, reader.Convert(reader.Context(), EX, nil))
	unrelated := ask(background, a, t.Name(), nil)
	is(t, a.WithLock(reader.Context(), t.Name(), nil, nothing), ErrDeadlock)
	must(t, reader.Unlock(background))
	unrelated.granted(t)

	is(t, <-oneName, ErrDeadlock)
	for _, pair := range oppositeOrders {
		victim, winner := <-pair[0], <-pair[1]
		if victim == nil {
			victim, winner = winner, victim
		}
		is(t, victim, ErrDeadlock)
		must(t, winner)
	}
}

func TestWithLockUnlocksAfterAPanicAndReportsAClose(t *testing.T) {
	a, b := twoClients(t)
	func() {
		defer func() { equal(t, recover(), "bug") }()
		a.WithLock(background, t.Name(), nil, func(context.Context, *Lock) error { panic("bug") })
	}()
	is(t, b.WithLock(background, t.Name(), nil, func(ctx context.Context, _ *Lock) error {
		go b.Close()
		<-ctx.Done()
		return ctx.Err()
	}), ErrClosed)
}

func TestAnElectionPassesOn(t *testing.T) {
	a, b := twoClients(t)
	follower := b.Election(t.Name(), nil)
	leader, err := follower.Leader(background)
	must(t, err)
	equal(t, leader, Leader{})
	short, cancel := context.WithTimeout(background, 50*time.Millisecond)
	defer cancel()
	_, err = follower.Next(short, leader)
	is(t, err, context.DeadlineExceeded)
	for _, about := range []string{"first", ""} {
		term, err := a.Election(t.Name(), nil).Campaign(background, about)
		must(t, err)
		leader, err = follower.Next(background, leader)
		must(t, err)
		equal(t, leader, Leader{about, term.Token()})
		must(t, term.Unlock(background))
		leader, err = follower.Next(background, leader)
		must(t, err)
		equal(t, leader, Leader{})
	}
}

func TestAFailedJobReturnsAtOnceAndIsNotRepeated(t *testing.T) {
	a, b := twoClients(t)
	options, failure := RunOnceOptions{AtLeast: time.Hour}, errors.New("failed")
	_, err := a.RunOnce(background, t.Name(), options, func(context.Context, *Lock) error { return failure })
	is(t, err, failure)
	a.Close()
	must(t, b.WithLock(background, t.Name(), nil, nothing))
	ran, err := b.RunOnce(background, t.Name(), options, nothing)
	must(t, err)
	equal(t, ran, false)
}

func TestAJobRunsOnceForItsPeriodOrTick(t *testing.T) {
	a, b := twoClients(t)
	now := time.Now()
	for _, options := range []RunOnceOptions{
		{Every: time.Hour, DueAt: now}, {Every: time.Hour, DueAt: now.Add(time.Hour)}, {Tick: "2027-01"}, {Tick: "2027-02"},
	} {
		for _, client := range []*Client{a, b} {
			ran, err := client.RunOnce(background, t.Name(), options, nothing)
			must(t, err)
			equal(t, ran, client == a)
		}
	}
	_, err := a.RunOnce(background, t.Name(), RunOnceOptions{Every: time.Hour, Tick: "a"}, nothing)
	is(t, err, ErrRefused)
}

func TestATimeIsSkippedAndLoggedWhileAnEarlierOneIsAtWork(t *testing.T) {
	a, b := twoClients(t)
	var logged strings.Builder
	log.SetOutput(&logged)
	defer log.SetOutput(os.Stderr)
	_, err := a.RunOnce(background, t.Name(), RunOnceOptions{Tick: "2031-01-01T12:00:00Z"}, func(context.Context, *Lock) error {
		ran, err := b.RunOnce(background, t.Name(), RunOnceOptions{Tick: "2031-01-01 13:00:01 +0100 CET"}, nothing)
		equal(t, ran, false)
		return err
	})
	must(t, err)
	log.SetOutput(os.Stderr)
	equal(t, strings.Contains(logged.String(), "the run of 2031-01-01T12:00:01.000Z is skipped"), true)
}

func TestACancelledContextEndsOnlyAJobThatIsRepeated(t *testing.T) {
	a, _ := twoClients(t)
	for tick, takeOver := range map[string]bool{"finishes": false, "ends": true} {
		stop, cancel := context.WithTimeout(background, time.Hour)
		_, _ = a.RunOnce(stop, t.Name(), RunOnceOptions{Tick: tick, TakeOver: takeOver}, func(ctx context.Context, _ *Lock) error {
			cancel()
			_, isLimited := ctx.Deadline()
			equal(t, isLimited, true)
			equal(t, ctx.Err() != nil, takeOver)
			return nil
		})
		is(t, stop.Err(), context.Canceled)
		cancel()
	}
}

func TestOnlyAFailedJobIsTakenOver(t *testing.T) {
	a, b := twoClients(t)
	options, failure := RunOnceOptions{AtLeast: time.Hour, TakeOver: true}, errors.New("failed")
	ran, err := a.RunOnce(background, t.Name(), options, func(context.Context, *Lock) error { return failure })
	is(t, err, failure)
	equal(t, ran, true)
	for _, want := range []bool{true, false} {
		ran, err = b.RunOnce(background, t.Name(), options, nothing)
		must(t, err)
		equal(t, ran, want)
	}
	options.DueAt = time.Now().Add(-time.Hour)
	_, err = b.RunOnce(background, t.Name()+"/late", options, nothing)
	is(t, err, ErrTooLate)
}

func TestAMarkerThatIsRefusedAfterTheJobIsAnError(t *testing.T) {
	a, b := twoClients(t)
	runs := 0
	ran, err := a.RunOnce(background, t.Name(), RunOnceOptions{Tick: "a", TakeOver: true}, func(context.Context, *Lock) error {
		runs++
		_, err := b.Lock(background, t.Name()+"/ran", nil)
		return err
	})
	is(t, err, ErrRefused)
	equal(t, ran, true)
	equal(t, runs, 1)
}

func TestHoldersAndTheAddressInCode(t *testing.T) {
	useCluster(t)
	socket, address := os.Getenv("HOLDFAST_AGENT"), os.Getenv("HOLDFAST_ADDRESS")
	t.Setenv("HOLDFAST_AGENT", socketPath(t))
	t.Setenv("HOLDFAST_ADDRESS", "unix:"+socketPath(t))
	_, err := Connect(background, &Config{Agent: socket, Address: address})
	is(t, err, ErrRefused)
	token := os.Getenv("HOLDFAST_CLIENT_TOKEN")
	t.Setenv("HOLDFAST_CLIENT_TOKEN", "")
	client := connected(t, &Config{Name: "billing", Address: address, Token: token})
	lock := take(t, client, &Options{Space: "shop", Label: "why", Range: &Range{1, 2}})
	holders, err := connected(t, &Config{Agent: socket}).Holders(background, t.Name(), &Scope{"shop"})
	must(t, err)
	equal(t, len(holders), 1)
	got := holders[0]
	got.Host, got.Session, got.Age = "", "", 0
	equal(t, got, Holder{Name: "billing", PID: os.Getpid(), Mode: EX, Range: Range{1, 2}, Token: lock.Token(), Label: "why"})
}

// test/go.test.ts plays the other side.
func TestRecipesAreSharedWithNode(t *testing.T) {
	client, _ := twoClients(t)
	scope := &Scope{"shared"}
	exports := client.Semaphore("exports", 3, scope)
	slots, err := exports.Acquire(background, 2)
	must(t, err)
	_, err = exports.TryAcquire(background, 1)
	is(t, err, ErrBusy)
	used, err := exports.InUse(background)
	must(t, err)
	equal(t, used, 3)
	_, err = exports.Acquire(background, 0)
	is(t, err, ErrRefused)
	must(t, slots.Unlock(background))

	leader, err := client.Election("led by Node", scope).Leader(background)
	must(t, err)
	equal(t, leader.About, "Node")
	_, err = client.Election("led by Go", scope).Campaign(background, "Go")
	must(t, err)
	must(t, client.WithLock(background, "until Go leads", &Options{Space: scope.Space}, nothing))

	options := RunOnceOptions{Space: scope.Space, AtLeast: time.Hour}
	for name, want := range map[string]bool{"run by Node": false, "run by Go": true} {
		ran, err := client.RunOnce(background, name, options, nothing)
		must(t, err)
		equal(t, ran, want)
	}
}
