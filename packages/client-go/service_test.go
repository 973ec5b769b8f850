//go:build unix

package holdfast

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestTheDefaultsOfALockspace(t *testing.T) {
	useCluster(t)
	const short = 500 * time.Millisecond
	defaults := map[string]Defaults{"default": {Timeout: short, Label: "billing"}}
	a, b := connected(t, &Config{Lockspaces: defaults}), connected(t, nil)
	busy := take(t, b, nil)
	is(t, a.WithLock(background, t.Name(), nil, nothing), ErrBusy)
	patient, cancel := context.WithTimeout(background, time.Minute)
	defer cancel()
	null, err := a.Lock(patient, t.Name(), &Options{Mode: NL})
	must(t, err)
	is(t, null.Convert(background, EX, nil), ErrBusy)
	own := later(func() error { return a.WithLock(patient, t.Name(), nil, nothing) })
	campaign := later(func() error { return a.Election(t.Name(), nil).Lead(background, "", nothing) })
	time.Sleep(2 * short)
	must(t, busy.Unlock(background))
	must(t, <-own)
	must(t, <-campaign)
	must(t, null.Unlock(background))
	must(t, a.WithLock(background, t.Name(), nil, func(ctx context.Context, _ *Lock) error {
		time.Sleep(2 * short)
		holders, err := b.Holders(background, t.Name(), nil)
		must(t, err)
		equal(t, holders[0].Label, "billing")
		return ctx.Err()
	}))
}

func TestALeaderCampaignsAgainUntilItIsStopped(t *testing.T) {
	a, b := twoClients(t)
	about, terms := strings.Repeat("\"<", 490), make(chan uint64)
	work := func(ctx context.Context, term *Lock) error {
		terms <- term.Token()
		<-ctx.Done()
		return ctx.Err()
	}
	leading := later(func() error { return a.Election(t.Name(), nil).Lead(background, about, work) })
	first := <-terms
	<-revoke(t, "release", t.Name(), "--force")
	second := <-terms
	equal(t, second > first, true)
	leader, err := b.Election(t.Name(), nil).Leader(background)
	must(t, err)
	equal(t, leader, Leader{about, second})

	ctx, stop := context.WithCancel(background)
	standby := later(func() error { return b.Election(t.Name(), nil).Lead(ctx, "", work) })
	must(t, a.Close())
	must(t, <-leading)
	<-terms
	stop()
	must(t, <-standby)
	is(t, a.Election(t.Name(), nil).Lead(background, "", work), ErrClosed)
	own := errors.New("own")
	is(t, b.Election(t.Name(), nil).Lead(background, "", func(context.Context, *Lock) error { return own }), own)
}
