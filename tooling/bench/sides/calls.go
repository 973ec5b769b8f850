// Command calls CALL LANES KEPT keeps that many locks or markers, and reads a
// time in ms from each line. It repeats the call for that long in each lane,
// and writes the ms per call.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"holdfast"
)

type call func(at int)

func main() {
	lanes, kept := must(strconv.Atoi(os.Args[2])), must(strconv.Atoi(os.Args[3]))
	client := must(holdfast.Connect(context.Background(), nil))
	defer client.Close()
	chosen := callsOf(client, kept)[os.Args[1]]
	for at := 0; at < kept; at++ {
		chosen.keep(at)
	}
	for {
		var forMs float64
		if _, err := fmt.Scan(&forMs); err != nil {
			return
		}
		fmt.Println(repeat(chosen.make, lanes, forMs))
	}
}

// callsOf gives the call of a lane, and what is kept meanwhile.
func callsOf(c *holdfast.Client, kept int) map[string]struct{ make, keep call } {
	ctx, own := context.Background(), fmt.Sprint("go", os.Getpid())
	var fresh atomic.Int64
	name := func(at int) string { return fmt.Sprint(own, "/", at) }
	unlock := func(lock *holdfast.Lock, err error) { check(must(lock, err).Unlock(ctx)) }
	idle := func(context.Context, *holdfast.Lock) error { return nil }
	keepLock := func(at int) { must(c.Lock(ctx, name(-1-at), nil)) }
	runJob := func(at int) { must(c.RunOnce(ctx, name(at), holdfast.RunOnceOptions{Tick: "once"}, idle)) }
	part := func(at int) *holdfast.Options {
		return &holdfast.Options{Range: &holdfast.Range{Start: uint64(at), End: uint64(at)}}
	}
	shared := &holdfast.Options{Mode: holdfast.PR}
	slots, election := c.Semaphore(own, kept+3, nil), c.Election(own, nil)
	return map[string]struct{ make, keep call }{
		"lock":     {func(lane int) { unlock(c.Lock(ctx, name(lane), nil)) }, keepLock},
		"queue":    {func(int) { unlock(c.Lock(ctx, own, nil)) }, keepLock},
		"callback": {func(int) { check(c.WithLock(ctx, own, nil, idle)) }, keepLock},
		"try":      {func(lane int) { unlock(c.TryLock(ctx, name(lane), nil)) }, keepLock},
		"try-busy": {func(int) {
			if _, err := c.TryLock(ctx, name(-1), nil); !errors.Is(err, holdfast.ErrBusy) {
				log.Fatal("not busy: ", err)
			}
		}, keepLock},
		"convert": {func(lane int) {
			lock := must(c.Lock(ctx, name(lane), shared))
			unlock(lock, lock.Convert(ctx, holdfast.EX, nil))
		}, keepLock},
		"value": {func(lane int) {
			lock := must(c.Lock(ctx, name(lane), &holdfast.Options{UseValue: true}))
			check(lock.UnlockWithValue(ctx, make([]byte, 32)))
		}, keepLock},
		"range": {
			func(lane int) { unlock(c.Lock(ctx, own, part(kept+lane))) },
			func(at int) { must(c.Lock(ctx, own, part(at))) },
		},
		"semaphore":  {func(int) { unlock(slots.Acquire(ctx, 1)) }, func(int) { must(slots.Acquire(ctx, 1)) }},
		"once":       {func(int) { runJob(kept + int(fresh.Add(1))) }, runJob},
		"once-again": {func(int) { runJob(0) }, runJob},
		"lead":       {func(int) { unlock(election.Campaign(ctx, "")) }, keepLock},
		"leader":     {func(int) { must(election.Leader(ctx)) }, func(int) { must(election.Campaign(ctx, "")) }},
		"holders":    {func(int) { must(c.Holders(ctx, own, nil)) }, func(int) { must(c.Lock(ctx, own, shared)) }},
	}
}

func repeat(one call, lanes int, forMs float64) float64 {
	var calls atomic.Int64
	var all sync.WaitGroup
	begin := time.Now()
	elapsedMs := func() float64 { return time.Since(begin).Seconds() * 1000 }
	all.Add(lanes)
	for lane := 0; lane < lanes; lane++ {
		go func(lane int) {
			defer all.Done()
			for isFirst := true; isFirst || elapsedMs() < forMs; isFirst = false {
				one(lane)
				calls.Add(1)
			}
		}(lane)
	}
	all.Wait()
	return elapsedMs() / float64(calls.Load())
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
