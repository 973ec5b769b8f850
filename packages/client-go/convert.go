package holdfast

import (
	"context"
	"fmt"
	"time"
)

// Convert changes the mode or the range of a lock, which stays held meanwhile.
// After [ErrBusy], [ErrDeadlock] or [ErrRefused] it has what it had before,
// unless a node has died meanwhile: ask [Lock.Mode] and [Lock.Range].
// The options may be nil.
//
// When the context ends, Convert cancels the conversion and returns.
// A grant may cross with that, so [Lock.Mode] can still change afterwards.
// The next Convert waits until that is decided.
func (l *Lock) Convert(ctx context.Context, mode Mode, options *ConvertOptions) error {
	own := &receipt{isSeen: !l.notifies}
	if l.notifies {
		defer time.AfterFunc(headStart, func() { l.passOnNotice(own) })
	}
	o := orZero(options)
	// A conversion that only gives up must not fail because the cluster is slow.
	if has := l.certain(); has.asksForMore(mode, o.Range) {
		var cancel context.CancelFunc
		ctx, cancel = l.defaults.limit(ctx)
		defer cancel()
	}
	return describe("convert", l.name, l.convert(ctx, mode, o, own))
}

func (l *Lock) passOnNotice(own *receipt) {
	l.conn.mu.Lock()
	defer l.conn.mu.Unlock()
	if own.isSeen = true; l.unseen == own {
		l.unseen = nil
	}
	if own.wanted != "" && l.gone == nil {
		l.offer(own.wanted)
	}
}

func (l *Lock) convert(ctx context.Context, mode Mode, o ConvertOptions, own *receipt) error {
	if _, known := ranks[mode]; !known {
		return fmt.Errorf("%w: %q is no mode", ErrRefused, mode)
	}
	if err := l.confirm(ctx); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case l.turn <- struct{}{}:
	case <-l.done:
		return l.state()
	case <-ctx.Done():
		return ctx.Err()
	}
	c := l.conn
	holds, inferred := l.holds(onlyInWork(ctx))
	c.mu.Lock()
	if l.gone != nil {
		c.mu.Unlock()
		return l.state()
	}
	m := &message{Kind: "convert", Lock: l.id, Mode: mode, NoQueue: o.Try, Invalidate: o.Invalidate}
	m.Holds, m.Inferred, m.nest = holds, inferred, l.nest
	m.limitBy(ctx)
	result := l.startConversion(m, o, own)
	c.mu.Unlock()
	err := m.await(ctx, result)
	c.withdraw(m)
	if err != nil {
		return err
	}
	return l.confirm(ctx)
}

// startConversion gives up what the new parameters lack, and only then notifies the agent.
func (l *Lock) startConversion(m *message, o ConvertOptions, own *receipt) <-chan error {
	before := l.certain()
	span := before.span
	if o.Range != nil {
		span = *o.Range
	}
	if span != whole || before.span != whole {
		m.Start, m.End = &span.Start, &span.End
	}
	writes := before.mode == EX || before.mode == PW && m.Mode != EX
	m.UseValue = o.Value != nil || l.useValue && !writes && !o.Invalidate
	if o.Value != nil {
		value := append(bytes{}, o.Value...)
		m.Value = &value
	}
	l.setGrant(before.during(m.Mode, span))
	return l.conn.start(m, func(r *reply) error {
		<-l.turn
		if r.Outcome == "lost" {
			l.drop(r.failure())
		}
		if l.gone != nil {
			return l.gone
		}
		if r.Outcome != "granted" {
			l.setGrant(before.afterFailure(r))
			return r.failure()
		}
		if m.Value != nil {
			l.value, l.valid = *m.Value, true
		}
		l.valid = l.valid && !m.Invalidate
		l.take(r)
		if !own.isSeen {
			l.unseen = own
		}
		return nil
	})
}

// afterFailure returns what a failed conversion has left. A master that has
// died may have carried it out.
func (g grant) afterFailure(r *reply) grant {
	if r.Mode == "" {
		return g
	}
	left := r.grant()
	if left.mode == g.mode && left.token == 0 {
		left.token = g.token
	}
	return left
}
