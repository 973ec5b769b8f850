// Package holdfast takes locks in a Holdfast cluster, through an agent.
//
// It uses the agent whose socket the variable HOLDFAST_AGENT names. Without
// that variable it starts "holdfast agent" from the PATH as a child.
//
// A lock can be lost. Give [Lock.Context] to the work that it protects, and
// [Lock.Token] to the database that you write to. Any number of goroutines may
// share a [Client] or a [Lock].
package holdfast

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// A request gives up when so many sessions in a row have failed within shortLife.
const (
	attemptsMax = 7
	shortLife   = time.Second
	firstPause  = 100 * time.Millisecond
)

// Config describes a program to the cluster. Each field may be left out.
type Config struct {
	// Name is what operators see. The default is the name of the executable.
	Name string
	// Token gives the program the rights of a user, in place of the agent's.
	Token string
	// MayBlock keeps the locks of a stopped process for that much longer.
	// They are in doubt meanwhile: see [Lock.Confirm].
	MayBlock time.Duration
}

// A Client is a program's access to the cluster. When its connection has
// ended, the next request opens a new one.
type Client struct {
	config Config
	now    func() time.Duration
	links  sync.WaitGroup // counts the sockets and children that are left

	mu     sync.Mutex
	conn   *connection
	closed bool
}

// Connect returns when the agent has reached a node. The config may be nil.
// The context limits only this call.
func Connect(ctx context.Context, config *Config) (*Client, error) {
	client := &Client{config: orZero(config), now: systemClock}
	if _, err := client.connect(ctx); err != nil {
		go client.Close()
		return nil, fmt.Errorf("holdfast: connect: %w", forCaller(err))
	}
	return client, nil
}

// Close ends all locks and calls, and waits for the end of a child agent.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	if c.conn != nil {
		c.conn.close(&LostError{"closed", "the program has closed its client"})
	}
	c.mu.Unlock()
	c.links.Wait()
	return nil
}

// Lock waits for a lock, also when another goroutine of this program has it.
// The options may be nil. The context limits only the wait.
func (c *Client) Lock(ctx context.Context, name string, options *Options) (*Lock, error) {
	lock, err := c.acquire(ctx, name, orZero(options), false)
	return lock, describe("lock", name, forCaller(err))
}

// TryLock is like Lock, but fails with [ErrBusy] instead of joining a queue.
// It still waits while the cluster cannot grant, so give it a timeout.
func (c *Client) TryLock(ctx context.Context, name string, options *Options) (*Lock, error) {
	lock, err := c.acquire(ctx, name, orZero(options), true)
	return lock, describe("lock", name, forCaller(err))
}

// acquire repeats a request whose session fails before the grant.
func (c *Client) acquire(ctx context.Context, name string, o Options, try bool) (*Lock, error) {
	for failures := 0; ; {
		conn, err := c.connect(ctx)
		if err == nil {
			var lock *Lock
			since := time.Now()
			if lock, err = conn.request(ctx, name, o, try); err == nil || !conn.failedWith(err) {
				return lock, err
			}
			if time.Since(since) > shortLife {
				failures = 0
			}
		} else if failures == 0 || !errors.Is(err, ErrNoAgent) {
			return nil, err // Only an agent that has just gone gets time to come back.
		}
		if failures++; failures == attemptsMax {
			return nil, err
		}
		if err := pause(ctx, firstPause<<(failures-1)); err != nil {
			return nil, err
		}
	}
}

// connect returns a connection that the agent has greeted. A caller who gives
// up leaves it to the next one, because a child needs time to start.
func (c *Client) connect(ctx context.Context) (*connection, error) {
	conn, err := c.present(ctx)
	if err != nil {
		return nil, err
	}
	select {
	case <-conn.greeted:
		return conn, conn.refusal
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *Client) present(ctx context.Context) (*connection, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, ErrClosed
	}
	if c.conn != nil && c.conn.loss() == nil {
		return c.conn, nil
	}
	link, err := openLink()
	if err != nil {
		return nil, err
	}
	conn := open(link, c.config, c.now)
	c.conn = conn
	c.links.Add(1)
	go func() {
		defer c.links.Done()
		<-conn.done
		link.Close()
	}()
	return conn, nil
}

func pause(ctx context.Context, length time.Duration) error {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func orZero[T any](given *T) (value T) {
	if given != nil {
		return *given
	}
	return value
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}
