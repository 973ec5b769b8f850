package holdfast

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
)

var background = context.Background()

// A script plays the agent, and moves the client's clock. So a test can choose
// an order of events that real processes meet only by chance.
type script struct {
	*testing.T
	client   *Client
	clock    atomic.Int64
	listener net.Listener
	link     net.Conn
	lines    *bufio.Scanner
}

type line map[string]any

func socketPath(t *testing.T) string {
	folder, err := os.MkdirTemp("", "go") // The path of t.TempDir can be too long for a socket.
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(folder) })
	return filepath.Join(folder, "agent")
}

func newScript(t *testing.T, config Config) *script {
	path := socketPath(t)
	t.Setenv("HOLDFAST_AGENT", path)
	listener, err := net.Listen("unix", path)
	must(t, err)
	s := &script{T: t, listener: listener}
	s.client = &Client{config: config, closed: make(chan struct{})}
	s.client.now = func() time.Duration { return time.Duration(s.clock.Load()) }
	t.Cleanup(func() {
		abandon(s.client)
		listener.Close()
	})
	return s
}

// abandon closes a client without waiting for the locks that its test has left.
func abandon(client *Client) {
	client.mu.Lock()
	conn := client.conn
	client.mu.Unlock()
	if conn != nil {
		conn.close(errClosing)
		conn.mu.Lock()
		conn.work = map[*Lock]time.Duration{}
		conn.mu.Unlock()
	}
	client.Close()
}

func (s *script) accept() line {
	link, err := s.listener.Accept()
	must(s.T, err)
	s.Cleanup(func() { link.Close() })
	link.SetDeadline(time.Now().Add(time.Minute))
	s.link, s.lines = link, bufio.NewScanner(link)
	return s.expect("hello")
}

func (s *script) greet() {
	s.accept()
	s.say(`"kind":"hello","version":1,"revision":4`)
}

func (s *script) say(format string, values ...any) {
	_, err := fmt.Fprintf(s.link, "{"+format+"}\n", values...)
	must(s.T, err)
}

// expect reads the next line of that kind, and lets only pings pass before it.
func (s *script) expect(kind string) line {
	s.Helper()
	for s.lines.Scan() {
		var got line
		must(s.T, json.Unmarshal(s.lines.Bytes(), &got))
		if got["kind"] == kind {
			return got
		}
		equal(s.T, got["kind"], "ping")
	}
	must(s.T, s.lines.Err())
	equal(s.T, "end", kind)
	return nil
}

func (s *script) complete(call line, fields string) {
	s.say(`"kind":"completion","call":%v,%s`, call["call"], fields)
}

// sync returns when the client has handled all earlier lines.
func (s *script) sync() {
	s.Helper()
	s.say(`"kind":"recall","recall":0`)
	equal(s.T, s.expect("heard")["recall"], 0.0)
}

// trust grants a lease of an hour, so that no timer of the client fires during a test.
func (s *script) trust() {
	s.say(`"kind":"pong","sent":%d,"trustMs":3600000`, s.client.now().Milliseconds())
}

func (s *script) pass(length time.Duration) { s.clock.Add(int64(length)) }

func (s *script) hold(mode Mode) *Lock {
	isFirst := s.link == nil
	waiter := ask(background, s.client, "a", &Options{Mode: mode})
	if isFirst {
		s.greet()
	}
	request := s.expect("request")
	s.trust()
	s.complete(request, fmt.Sprintf(`"outcome":"granted","mode":%q,"token":"7"`, mode))
	return waiter.granted(s.T)
}

type waiter struct {
	lock   *Lock
	result <-chan error
}

func ask(ctx context.Context, client *Client, name string, options *Options) *waiter {
	w := &waiter{}
	w.result = later(func() (err error) {
		w.lock, err = client.Lock(ctx, name, options)
		return err
	})
	return w
}

func (w *waiter) granted(t *testing.T) *Lock {
	t.Helper()
	must(t, <-w.result)
	return w.lock
}

func later(work func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- work() }()
	return result
}

func must(t *testing.T, err error) {
	t.Helper()
	is(t, err, nil)
}

func is(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got the error %v, want %v", err, want)
	}
}

func equal(t *testing.T, got, want any) {
	t.Helper()
	if got != want {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}
