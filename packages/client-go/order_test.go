package holdfast

import (
	"context"
	"fmt"
	"testing"
)

// slowContext stops Convert just before it waits for its answer.
type slowContext struct {
	context.Context
	isSent func() bool
	goOn   chan struct{}
}

func (c slowContext) Done() <-chan struct{} {
	if c.isSent() {
		<-c.goOn
	}
	return nil
}

func TestANoticeComesAfterTheGrantBeforeIt(t *testing.T) {
	s := newScript(t, Config{})
	asker := ask(background, s.client, "a", &Options{Mode: NL, Notify: true})
	s.greet()
	request := s.expect("request")
	s.trust()
	s.complete(request, `"outcome":"granted","mode":"NL"`)
	lock := asker.granted(t)
	block := func(mode Mode) {
		s.say(`"kind":"blocking","lock":%v,"mode":%q`, request["lock"], mode)
		s.sync()
	}
	isSent := func() bool { return len(lock.turn) > 0 || lock.Mode() == PR }
	ctx := slowContext{background, isSent, make(chan struct{})}
	converted := later(func() error { return lock.Convert(ctx, PR, nil) })
	call := s.expect("convert")

	block(PW) // A conversion that waits holds no notice back.
	equal(t, <-lock.Blocking(), PW)

	s.complete(call, fmt.Sprintf(`"outcome":"granted","mode":%q`, PR))
	block(EX)
	equal(t, len(lock.Blocking()), 0)
	close(ctx.goOn)
	must(t, <-converted)
	equal(t, <-lock.Blocking(), EX)
}
