package holdfast

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestEachQuestionReadsTheClock(t *testing.T) {
	for name, isOver := range map[string]func(*Lock, context.Context) bool{
		"Check":  func(l *Lock, _ context.Context) bool { return errors.Is(l.Check(), ErrLost) },
		"Err":    func(_ *Lock, ctx context.Context) bool { return ctx.Err() == context.Canceled },
		"Done":   func(_ *Lock, ctx context.Context) bool { return isClosed(ctx.Done()) },
		"Unlock": func(l *Lock, _ context.Context) bool { return errors.Is(l.Unlock(background), ErrLost) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newScript(t, Config{})
			lock := s.hold(EX)
			ctx := lock.Context()
			s.pass(time.Hour - 1)
			must(t, lock.Check())
			s.pass(1)
			equal(t, isOver(lock, ctx), true)
			s.expect("end")
		})
	}
}

func TestTheDeadlineEndsADerivedContextUnasked(t *testing.T) {
	s := newScript(t, Config{})
	ctx, cancel := context.WithCancel(s.hold(EX).Context())
	defer cancel()
	s.pass(time.Hour)
	<-ctx.Done()
}

func TestAPongCanShortenTheDeadline(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(EX)
	s.pass(time.Second)
	s.say(`"kind":"pong","sent":0,"trustMs":1000`)
	s.expect("end")
	is(t, lock.Check(), ErrLost)
}

func TestALatePongRevivesNoLockWithoutMayBlock(t *testing.T) {
	s := newScript(t, Config{MayBlock: -1})
	lock := s.hold(EX)
	lock.conn.mu.Lock() // The reader of the grant may still be taking lines.
	s.pass(time.Hour)
	lock.conn.mu.Unlock()
	s.link.Write([]byte(`{"kind":"pong","sent":3600000,"trustMs":3600000}` + "\n"))
	for s.lines.Scan() {
	}
	is(t, lock.Check(), ErrLost)
}

func TestAGrantAfterTheDeadlineIsAskedForAgain(t *testing.T) {
	s := newScript(t, Config{})
	waiter := ask(background, s.client, "a", nil)
	s.greet()
	request := s.expect("request")
	s.trust()
	s.sync()
	s.pass(time.Hour)
	s.complete(request, `"outcome":"granted","mode":"EX","token":"1"`)
	s.expect("end")
	s.greet()
	s.trust()
	s.complete(s.expect("request"), `"outcome":"granted","mode":"EX","token":"18446744073709551615"`)
	equal(t, waiter.granted(t).Token(), uint64(1<<64-1))
}

// WithLock and RunOnce share this step. A goroutine may be starved between its grant and its work.
func TestNoWorkStartsAfterTheDeadline(t *testing.T) {
	s := newScript(t, Config{MayBlock: -1})
	lock := s.hold(EX)
	s.pass(time.Hour)
	is(t, lock.runAndRelease(background, func(context.Context, *Lock) error {
		t.Error("the work has started")
		return nil
	}, message{}), ErrLost)
}

func TestALossIsMarkedBeforeItsRecallIsAnswered(t *testing.T) {
	s := newScript(t, Config{})
	lost, kept := s.hold(EX), s.hold(PR)
	done := lost.Context().Done()
	s.say(`"kind":"lost","lock":%d,"reason":"revoked"`, lost.id)
	s.sync()
	equal(t, isClosed(done), true)
	var why *LostError
	equal(t, errors.As(lost.Check(), &why), true)
	equal(t, why.Reason, "revoked")
	must(t, kept.Check())
}

func TestALockIsGoneBeforeTheAgentHearsOfIt(t *testing.T) {
	s := newScript(t, Config{})
	unlocked, closed := s.hold(EX), s.hold(EX)
	first, second := unlocked.Context().Done(), closed.Context().Done()
	result := later(func() error { return unlocked.Unlock(background) })
	s.expect("unlock")
	equal(t, isClosed(first), true)
	is(t, unlocked.Check(), ErrUnlocked)
	go s.client.Close()
	<-second
	go closed.Unlock(background)
	s.complete(s.expect("unlock"), `"outcome":"unlocked"`)
	s.expect("end")
	is(t, <-result, ErrLost)
}

func TestUnlockDoesNotWaitForASilentAgentBeyondTheDeadline(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(EX)
	result := later(func() error { return lock.Unlock(background) })
	s.expect("unlock")
	s.pass(time.Hour)
	is(t, <-result, ErrLost)
}

func TestAnAgentThatReadsNothingBlocksNoCaller(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(EX)
	for i := 0; i < 200; i++ { // These are 2 MB, far more than a socket takes.
		ctx, cancel := context.WithTimeout(background, time.Millisecond)
		_, err := s.client.Lock(ctx, strings.Repeat("a", 5000), nil)
		cancel()
		is(t, err, context.DeadlineExceeded)
	}
	s.pass(time.Hour)
	is(t, lock.Check(), ErrLost)
}

func TestAGrantThatCrossesTheEndOfItsWaitGoesBack(t *testing.T) {
	s := newScript(t, Config{})
	ctx, cancel := context.WithCancel(background)
	waiter := ask(ctx, s.client, "a", nil)
	s.greet()
	request := s.expect("request")
	cancel()
	is(t, <-waiter.result, context.Canceled)
	equal(t, s.expect("unlock")["lock"], request["lock"])
	s.complete(request, `"outcome":"granted","mode":"EX","token":"1"`)
	s.sync()
}

func TestAConversionShowsOnlyWhatIsCertain(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(CW)
	ctx, cancel := context.WithCancel(background)
	result := later(func() error { return lock.Convert(ctx, PR, &ConvertOptions{Range: &Range{5, 9}}) })
	conversion := s.expect("convert")
	equal(t, lock.certain(), grant{CR, Range{5, 9}, 0})
	cancel()
	is(t, <-result, context.Canceled)
	s.expect("cancel")
	equal(t, lock.Mode(), CR)

	result = later(func() error { return lock.Convert(background, EX, nil) })
	s.sync()
	s.complete(conversion, `"outcome":"granted","mode":"PR","start":"5","end":"9"`)
	s.complete(s.expect("convert"), `"outcome":"deadlock","mode":"PR","start":"5","end":"9"`)
	is(t, <-result, ErrDeadlock)
	equal(t, lock.certain(), grant{PR, Range{5, 9}, 0})
}

func TestAFailedConversionLeavesWhatItsCompletionSays(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(EX)
	fail := func(fields string) grant {
		result := later(func() error { return lock.Convert(background, PR, &ConvertOptions{Range: &Range{5, 20}}) })
		s.complete(s.expect("convert"), fields)
		equal(t, <-result != nil, true)
		return lock.certain()
	}
	equal(t, fail(`"outcome":"refused"`), grant{EX, whole, 7})
	equal(t, fail(`"outcome":"denied","mode":"EX"`), grant{EX, whole, 7})
	equal(t, fail(`"outcome":"cancelled","mode":"PR","start":"5","end":"20"`), grant{PR, Range{5, 20}, 0})
}

func TestMayBlockTrustsNothingUntilTheNextPong(t *testing.T) {
	s := newScript(t, Config{MayBlock: time.Hour})
	lock := s.hold(EX)
	before := lock.Context()
	s.pass(time.Hour)
	is(t, before.Err(), context.Canceled)
	is(t, lock.Check(), ErrInDoubt)
	is(t, lock.Context().Err(), context.Canceled)
	s.trust()
	must(t, lock.Confirm(background))
	must(t, lock.Context().Err())
	is(t, before.Err(), context.Canceled)

	after := lock.Context()
	s.pass(time.Hour)
	is(t, after.Err(), context.Canceled)
	s.pass(time.Hour)
	is(t, lock.Confirm(background), ErrLost)
}

func TestAWaiterPings(t *testing.T) {
	s := newScript(t, Config{})
	s.pass(81200*time.Millisecond + 999*time.Microsecond)
	ask(background, s.client, "a", nil)
	s.greet()
	equal(t, s.expect("ping")["sent"], 81200.0)
	s.expect("request")
	s.expect("ping")
}

func TestTheWaitForHelloIsLimited(t *testing.T) {
	s := newScript(t, Config{})
	waiter := ask(background, s.client, "a", nil)
	s.accept()
	s.pass(time.Minute)
	is(t, <-waiter.result, ErrNoAgent)
}

func TestSomeEndsFailAnOpenRequest(t *testing.T) {
	for reason, want := range map[string]error{
		"refused": ErrRefused, "unreachable": ErrUnreachable, "revoked": ErrLost,
	} {
		s := newScript(t, Config{})
		waiter := ask(background, s.client, "a", nil)
		s.greet()
		s.expect("request")
		s.say(`"kind":"closed","reason":%q`, reason)
		is(t, <-waiter.result, want)
	}
}

func TestARequestGivesUpWhenItsSessionsKeepFailing(t *testing.T) {
	s := newScript(t, Config{})
	waiter := ask(background, s.client, "a", nil)
	s.greet()
	s.expect("request")
	s.listener.Close()
	s.say(`"kind":"closed","reason":"agent-stopped"`)
	is(t, <-waiter.result, ErrNoAgent)
}

func TestUnknownLinesPassAndBrokenOnesEndTheTrust(t *testing.T) {
	s := newScript(t, Config{})
	lock := s.hold(EX)
	s.say(`"kind":"news","lock":"of another type"`)
	s.say(`"kind":"pong","sent":0,"trustMs":3600000,"colour":"red"`)
	s.sync()
	must(t, lock.Check())
	s.say(`"kind":"lost","lock":`)
	s.expect("end")
	is(t, lock.Check(), ErrLost)
}

func TestThePortableClockCountsASuspend(t *testing.T) {
	var clock twoClocks
	equal(t, clock.at(time.Second, time.Second+time.Microsecond), time.Second)
	equal(t, clock.at(2*time.Second, -time.Hour), 2*time.Second) // Somebody sets the time back.
	equal(t, clock.at(3*time.Second, -time.Hour+time.Minute), 62*time.Second)
}

func TestLinesStayWholeAndInOrderWhenTheSocketIsFull(t *testing.T) {
	s := newScript(t, Config{})
	conn := s.hold(EX).conn
	const count = 400 // 4 MB, far more than a socket takes
	flood := func(from, to int64) {
		for call := from; call <= to; call++ {
			conn.mu.Lock()
			conn.send(&message{Kind: "flood", Call: call, Label: strings.Repeat("x", 10_000)})
			conn.mu.Unlock()
		}
	}
	flood(1, count/2) // The agent reads nothing yet, and that blocks no caller.
	go flood(count/2+1, count)
	for call := 1.0; call <= count; call++ {
		equal(t, s.expect("flood")["call"], any(call))
	}
}
