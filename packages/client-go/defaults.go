package holdfast

import (
	"context"
	"time"
)

// Defaults apply to the calls of one lockspace: see [Config.Lockspaces].
type Defaults struct {
	// Timeout limits the wait of each call whose context has no deadline, but
	// never its work. It does not apply to a campaign, or to [Election.Next].
	Timeout time.Duration
	// Label is for locks whose [Options] have none.
	Label string
}

func (c *Client) defaultsOf(m message) Defaults {
	if len(m.SpaceHex) == 0 {
		return c.config.Lockspaces["default"]
	}
	return c.config.Lockspaces[string(m.SpaceHex)]
}

// limit gives the context for a wait.
func (d Defaults) limit(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.Timeout == 0 {
		return ctx, func() {}
	}
	if _, hasOwn := ctx.Deadline(); hasOwn {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, d.Timeout)
}

func (g grant) asksForMore(mode Mode, span *Range) bool {
	isWider := span != nil && (span.Start < g.span.Start || span.End > g.span.End)
	return isWider || mode != g.mode && ranks[mode] >= ranks[g.mode]
}
