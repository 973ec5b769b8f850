//go:build unix

package holdfast

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// These tests use a real cluster, which test/go.test.ts starts for them.
func useCluster(t *testing.T) {
	socket := os.Getenv("STAGE_AGENT")
	if socket == "" {
		t.Skip("skipped without a cluster: run pnpm test")
	}
	t.Setenv("HOLDFAST_AGENT", socket)
}

func connected(t *testing.T, config *Config) *Client {
	t.Helper()
	client, err := Connect(background, config)
	must(t, err)
	t.Cleanup(func() { abandon(client) })
	return client
}

func twoClients(t *testing.T) (*Client, *Client) {
	useCluster(t)
	return connected(t, nil), connected(t, nil)
}

func take(t *testing.T, client *Client, options *Options) *Lock {
	t.Helper()
	return ask(background, client, t.Name(), options).granted(t)
}

// try frees what it has got.
func try(client *Client, name string, options *Options) error {
	lock, err := client.TryLock(background, name, options)
	if err != nil {
		return err
	}
	return lock.Unlock(background)
}

func operate(t *testing.T, args ...string) string {
	t.Helper()
	output, err := exec.Command("holdfast", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("holdfast %v: %v\n%s", args, err, output)
	}
	return string(output)
}

func hasValue(t *testing.T, lock *Lock, want string, wantValid bool) {
	t.Helper()
	value, valid := lock.Value()
	equal(t, string(value), want)
	equal(t, valid, wantValid)
}

// useChild lets clients start their own agent, and returns how to find the latest one.
func useChild(t *testing.T) func() int {
	useCluster(t)
	command, err := exec.LookPath("holdfast")
	must(t, err)
	folder := t.TempDir()
	wrapper := fmt.Sprintf("#!/bin/sh\necho $$ > \"$0.pid\"\nexec %q \"$@\"\n", command)
	must(t, os.WriteFile(filepath.Join(folder, "holdfast"), []byte(wrapper), 0o755))
	t.Setenv("PATH", folder+":"+os.Getenv("PATH"))
	t.Setenv("HOLDFAST_AGENT", "")
	return func() int {
		text, err := os.ReadFile(filepath.Join(folder, "holdfast.pid"))
		must(t, err)
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		must(t, err)
		return pid
	}
}

func TestGoroutinesTakeTurnsWithRisingTokens(t *testing.T) {
	a, b := twoClients(t)
	tokens := make(chan uint64, 80)
	inside := make(chan bool, 1)
	var results []<-chan error
	for i := 0; i < cap(tokens); i++ {
		client := []*Client{a, b}[i%2]
		results = append(results, later(func() error {
			lock, err := client.Lock(background, t.Name(), nil)
			if err != nil {
				return err
			}
			select {
			case inside <- true:
				tokens <- lock.Token()
				time.Sleep(time.Millisecond)
				<-inside
			default:
				t.Error("two goroutines hold the lock")
			}
			return lock.Unlock(background)
		}))
	}
	for _, result := range results {
		must(t, <-result)
	}
	close(tokens)
	var last uint64
	for token := range tokens {
		equal(t, token > last, true)
		last = token
	}
}

func TestModesSpacesAndNames(t *testing.T) {
	a, b := twoClients(t)
	reader := take(t, a, &Options{Mode: PR})
	equal(t, reader.certain(), grant{PR, whole, 0})
	must(t, try(b, t.Name(), &Options{Mode: PR}))
	is(t, try(b, t.Name(), nil), ErrBusy)
	is(t, try(a, t.Name(), nil), ErrBusy)
	must(t, try(b, t.Name(), &Options{Space: "other"}))
	must(t, reader.Unlock(background))
	is(t, reader.Unlock(background), ErrUnlocked)
	must(t, try(b, t.Name(), nil))

	ask(background, a, "\xff", nil).granted(t)
	is(t, try(b, "\xff", nil), ErrBusy)
	must(t, try(b, "\xfe", nil))
}

func TestRanges(t *testing.T) {
	a, b := twoClients(t)
	tail := Range{100, 1<<64 - 1}
	lock := take(t, a, &Options{Range: &tail, Notify: true})
	equal(t, lock.Range(), tail)
	is(t, try(b, t.Name(), &Options{Range: &Range{0, 100}}), ErrBusy)
	waiter := ask(background, b, t.Name(), &Options{Range: &Range{200, 200}})
	<-lock.Blocking()
	equal(t, lock.WantedRange(), Range{200, 200})
	must(t, try(b, t.Name(), &Options{Range: &Range{0, 99}, AnyOrder: true}))
	must(t, lock.Convert(background, EX, &ConvertOptions{Range: &Range{100, 199}}))
	must(t, waiter.granted(t).Unlock(background))
	must(t, lock.Convert(background, PR, nil))
	equal(t, lock.Range(), Range{100, 199})
	must(t, lock.Convert(background, PR, &ConvertOptions{Range: &whole}))
	equal(t, lock.Range(), whole)
}

func TestAWaitEndsWithItsContextAndLeavesTheQueue(t *testing.T) {
	a, b := twoClients(t)
	holder := take(t, a, &Options{Notify: true})
	ctx, cancel := context.WithCancel(background)
	waiter := ask(ctx, b, t.Name(), &Options{Mode: PW})
	equal(t, <-holder.Blocking(), PW)
	cancel()
	is(t, <-waiter.result, context.Canceled)
	is(t, holder.Unlock(ctx), context.Canceled)
	for range holder.Blocking() {
	}
	take(t, a, nil)
}

func TestConversions(t *testing.T) {
	a, b := twoClients(t)
	first, second := take(t, a, &Options{Mode: PR}), take(t, b, &Options{Mode: PR, Notify: true})
	is(t, first.Convert(background, EX, &ConvertOptions{Try: true}), ErrBusy)
	ctx, cancel := context.WithCancel(background)
	result := later(func() error { return first.Convert(ctx, PW, nil) })
	equal(t, <-second.Blocking(), PW)
	cancel()
	is(t, <-result, context.Canceled)

	result = later(func() error { return first.Convert(background, EX, nil) })
	equal(t, <-second.Blocking(), EX)
	is(t, second.Convert(background, EX, nil), ErrDeadlock)
	equal(t, second.Mode(), PR)
	must(t, second.Convert(background, NL, nil))
	must(t, <-result)
	equal(t, first.Mode(), EX)
	equal(t, first.Token() > 0, true)
}

func TestUnlockEndsAConversion(t *testing.T) {
	a, b := twoClients(t)
	first, second := take(t, a, &Options{Mode: PR}), take(t, b, &Options{Mode: PR, Notify: true})
	result := later(func() error { return first.Convert(background, EX, nil) })
	<-second.Blocking()
	must(t, first.Unlock(background))
	is(t, <-result, ErrUnlocked)
	must(t, second.Convert(background, EX, nil))
}

func TestValues(t *testing.T) {
	a, b := twoClients(t)
	reader := take(t, b, &Options{Mode: NL, UseValue: true})
	reads := func(want string, wantValid bool) {
		t.Helper()
		must(t, reader.Convert(background, PR, nil))
		hasValue(t, reader, want, wantValid)
		must(t, reader.Convert(background, NL, nil))
	}
	must(t, take(t, a, nil).UnlockWithValue(background, []byte("\x00\xff")))
	reads("\x00\xff", true)
	writer := take(t, a, &Options{UseValue: true})
	must(t, writer.Convert(background, PW, nil))
	hasValue(t, writer, "\x00\xff", true)
	must(t, writer.Convert(background, NL, &ConvertOptions{Invalidate: true}))
	reads("\x00\xff", false)
	must(t, writer.Convert(background, EX, nil))
	must(t, writer.Convert(background, PR, &ConvertOptions{Value: []byte("two")}))
	hasValue(t, writer, "two", true)
	reads("two", true)
	must(t, writer.Convert(background, EX, nil))
	must(t, writer.UnlockWithValue(background, nil))
	reads("", true)
}

func TestAWrongCallCostsNoLockAndLeavesNone(t *testing.T) {
	a, b := twoClients(t)
	lock := take(t, a, nil)
	for _, name := range []string{"", strings.Repeat("a", 256), strings.Repeat("a", 20000)} {
		is(t, try(a, name, nil), ErrRefused)
	}
	is(t, try(a, "a", &Options{Mode: "ex"}), ErrRefused)
	is(t, try(a, "a", &Options{Range: &Range{2, 1}}), ErrRefused)
	is(t, lock.Convert(background, "", nil), ErrRefused)
	for _, size := range []int{1025, 20000} {
		is(t, lock.Convert(background, NL, &ConvertOptions{Value: make([]byte, size)}), ErrRefused)
		equal(t, lock.Mode(), EX)
		is(t, lock.UnlockWithValue(background, make([]byte, size)), ErrRefused)
		lock = take(t, b, nil)
	}
}

func TestAnOperatorSeesALockAndTakesIt(t *testing.T) {
	useCluster(t)
	client := connected(t, &Config{Name: "billing"})
	lock := take(t, client, &Options{Label: "the nightly run"})
	other := ask(background, client, t.Name()+"/other", nil).granted(t)
	shown := operate(t, "show", t.Name(), "--json")
	for _, word := range []string{"billing", "the nightly run", strconv.Itoa(os.Getpid())} {
		if !strings.Contains(shown, word) {
			t.Errorf("%q is not in %s", word, shown)
		}
	}
	done := lock.Context().Done()
	operate(t, "release", t.Name(), "--force", "--yes")
	equal(t, isClosed(done), true)
	is(t, lock.Unlock(background), ErrLost)
	must(t, other.Unlock(background))
}

func TestCloseEndsLocksAndWaits(t *testing.T) {
	a, b := twoClients(t)
	lock := take(t, a, &Options{Notify: true})
	waiter := ask(background, a, t.Name(), nil)
	<-lock.Blocking()
	closed := later(a.Close)
	<-lock.Context().Done()
	is(t, lock.Check(), ErrLost)
	is(t, <-waiter.result, ErrClosed)
	is(t, try(a, "a", nil), ErrClosed)
	time.Sleep(500 * time.Millisecond) // a rollback
	is(t, try(b, t.Name(), nil), ErrBusy)
	must(t, lock.Unlock(background))
	must(t, <-closed)
	take(t, b, nil)
}

func TestAWrongTokenIsRefused(t *testing.T) {
	useCluster(t)
	_, err := Connect(background, &Config{Token: strings.Repeat("wrong", 8)})
	is(t, err, ErrRefused)
	connected(t, &Config{Token: os.Getenv("HOLDFAST_CLIENT_TOKEN")})
}

func TestAMissingAgentIsReported(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("PATH", folder)
	fails := func() {
		t.Helper()
		_, err := Connect(background, nil)
		is(t, err, ErrNoAgent)
	}
	t.Setenv("HOLDFAST_AGENT", "")
	fails()
	must(t, os.WriteFile(filepath.Join(folder, "holdfast"), []byte("#!/bin/sh\n: > \"$0.ran\"\n"), 0o755))
	t.Setenv("HOLDFAST_AGENT", socketPath(t))
	fails()
	_, err := os.Stat(filepath.Join(folder, "holdfast.ran"))
	is(t, err, os.ErrNotExist)
	t.Setenv("HOLDFAST_AGENT", "")
	fails()
}

func TestAChildIsReplacedAndReaped(t *testing.T) {
	childPid := useChild(t)
	client := connected(t, nil)
	first := childPid()
	group, err := syscall.Getpgid(first)
	must(t, err)
	equal(t, group, first)
	lock := take(t, client, &Options{Notify: true})
	waiter := ask(background, client, t.Name(), nil)
	<-lock.Blocking()
	must(t, syscall.Kill(first, syscall.SIGKILL))
	next := waiter.granted(t)
	is(t, lock.Check(), ErrLost)
	equal(t, next.Token() > lock.Token(), true)

	second := childPid()
	must(t, syscall.Kill(second, syscall.SIGSTOP))
	<-next.Context().Done()
	must(t, client.Close())
	is(t, syscall.Kill(first, 0), syscall.ESRCH)
	is(t, syscall.Kill(second, 0), syscall.ESRCH)
}

func TestAStoppedProcessKeepsOnlyWhatMayBlock(t *testing.T) {
	useCluster(t)
	plain, patient := connected(t, &Config{MayBlock: -1}), connected(t, &Config{MayBlock: time.Minute})
	usual := ask(background, connected(t, nil), t.Name()+"/usual", nil).granted(t)
	watched := ask(background, connected(t, nil), t.Name()+"/watched", nil).granted(t)
	work, cancel := context.WithCancel(watched.Context())
	defer cancel()
	lost := ask(background, plain, t.Name()+"/lost", nil).granted(t)
	kept := take(t, patient, nil)
	must(t, exec.Command("sh", "-c", "kill -STOP $PPID; sleep 4; kill -CONT $PPID").Run())
	is(t, lost.Context().Err(), context.Canceled)
	is(t, lost.Check(), ErrExpired)
	must(t, usual.Check())
	must(t, usual.Context().Err())
	// The agent's confirmation races with the timer, but lock and context share one fate.
	if err := watched.Check(); err == nil {
		must(t, work.Err())
	} else {
		is(t, err, ErrExpired)
		<-work.Done()
	}
	must(t, kept.Confirm(background))
	must(t, kept.Context().Err())
	is(t, try(plain, t.Name(), nil), ErrBusy)
}
