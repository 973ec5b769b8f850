package holdfast

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNoTokenIsIgnored(t *testing.T) {
	variables := []string{
		"HOLDFAST_CLIENT_TOKEN", "HOLDFAST_CLIENT_TOKEN_FILE",
		"HOLDFAST_ACCESS_TOKEN", "HOLDFAST_ACCESS_TOKEN_FILE",
	}
	sent := func(config Config) any {
		s := newScript(t, config)
		ask(background, s.client, "a", nil)
		return s.accept()["token"]
	}
	for _, variable := range variables {
		t.Setenv(variable, "")
	}
	equal(t, sent(Config{}), nil)
	for i, variable := range variables {
		value := variable
		if i%2 == 1 {
			value = filepath.Join(t.TempDir(), "token")
			must(t, os.WriteFile(value, []byte(variable+"\n"), 0o600))
		}
		t.Setenv(variable, value)
		equal(t, sent(Config{}), variable)
	}
	equal(t, sent(Config{Token: "in code"}), "in code")
	other, err := Config{Agent: "/of/another/cluster"}.resolve()
	must(t, err)
	equal(t, other.Token, "")
	for _, path := range []string{os.DevNull, filepath.Join(t.TempDir(), "absent")} {
		t.Setenv("HOLDFAST_ACCESS_TOKEN_FILE", path)
		_, err := Connect(background, nil)
		is(t, err, ErrRefused)
	}
}

func TestACallWithADeadlineWaitsForTheAgent(t *testing.T) {
	s := newScript(t, Config{})
	s.listener.Close()
	long, cancel := context.WithTimeout(background, time.Hour)
	defer cancel()
	waiter := ask(long, s.client, "a", nil)
	short, cancel := context.WithTimeout(background, time.Second)
	defer cancel()
	_, err := Connect(short, nil)
	is(t, err, ErrNoAgent)
	is(t, err, context.DeadlineExceeded)
	equal(t, len(waiter.result), 0)

	s.listener, err = net.Listen("unix", os.Getenv("HOLDFAST_AGENT"))
	must(t, err)
	defer s.listener.Close()
	s.greet()
	s.trust()
	s.complete(s.expect("request"), `"outcome":"granted","mode":"EX"`)
	lock := waiter.granted(t)
	s.link.Close()
	<-lock.Context().Done()
	is(t, lock.Check(), ErrDisconnected)
}

func TestAnOlderAgentIsRefused(t *testing.T) {
	s := newScript(t, Config{})
	failed := make(chan error)
	go func() {
		_, err := s.client.Lock(background, "a", nil)
		failed <- err
	}()
	s.accept()
	s.say(`"kind":"hello","version":1,"revision":3`)
	err := <-failed
	is(t, err, ErrRefused)
	equal(t, strings.Contains(err.Error(), "the agent runs Holdfast 0.4.0"), true)
}

func TestARequestPollsWhileTheAgentIsFull(t *testing.T) {
	s := newScript(t, Config{})
	ask(background, s.client, "a", nil)
	s.accept()
	s.say(`"kind":"hello","version":1,"revision":4,"callsMax":2`)
	first := s.expect("request")
	ask(background, s.client, "a", nil)
	second := s.expect("request")
	equal(t, second["noQueue"], true)
	s.trust()
	s.complete(first, `"outcome":"granted","mode":"EX"`)
	s.complete(second, `"outcome":"denied"`)
	equal(t, s.expect("request")["noQueue"], nil)
}

func TestThePortableWire(t *testing.T) {
	s := newScript(t, Config{})
	socket, err := net.Dial("unix", os.Getenv("HOLDFAST_AGENT"))
	must(t, err)
	defer socket.Close()
	s.client.conn = open(struct{ net.Conn }{socket}, Config{}, s.client.now)
	_, isPortable := s.client.conn.wire.(*streamWire)
	equal(t, isPortable, true)
	lock := s.hold(EX)
	s.sync()
	s.link.Close()
	<-lock.Context().Done()
	is(t, lock.Check(), ErrDisconnected)
}

func TestLockAndConvertAreNestedOnlyInWork(t *testing.T) {
	s := newScript(t, Config{})
	outer, first, second := s.hold(EX), s.hold(PR), s.hold(PR)
	sends := func(ctx context.Context, other *Lock, holds any) {
		ask(ctx, s.client, "b", nil)
		request := s.expect("request")
		equal(t, request["holds"], holds)
		equal(t, request["inferred"] == true, holds != nil)
		go other.Convert(ctx, EX, nil)
		equal(t, s.expect("convert")["holds"], holds)
	}
	sends(outer.Context(), first, nil)
	must(t, outer.run(background, func(ctx context.Context, _ *Lock) error {
		sends(ctx, second, "1")
		return nil
	}))
}
