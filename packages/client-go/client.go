// Package holdfast takes locks in a Holdfast cluster, through an agent.
//
// It uses the agent whose socket the variable HOLDFAST_AGENT names. Without
// that variable it starts "holdfast agent" from the PATH as a child.
// A [Config] can name the socket or the nodes instead.
//
// A lock can be lost. Give [Lock.Context] to the work that it protects, and
// [Lock.Token] to the database that you write to. Any number of goroutines may
// share a [Client] or a [Lock].
package holdfast

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// A Client is a program's access to the cluster. When its connection has
// ended, the next request opens a new one.
type Client struct {
	config Config
	now    func() time.Duration
	links  sync.WaitGroup // counts the sockets and children that are left

	mu     sync.Mutex
	conn   *connection
	closed chan struct{}
}

// Connect returns when the agent has reached a node. The config may be nil.
// The context limits only this call. If it has a deadline, this call and all
// others wait that long for a shared agent that does not listen yet.
func Connect(ctx context.Context, config *Config) (*Client, error) {
	client := &Client{config: orZero(config), now: systemClock, closed: make(chan struct{})}
	if _, err := client.reach(ctx); err != nil {
		go client.Close()
		return nil, fmt.Errorf("holdfast: connect: %w", forCaller(err))
	}
	return client, nil
}

// Close refuses new calls, ends the contexts of the locks, and frees each lock
// when its work has ended. It waits for each [Work] without a limit, and up to
// 5 s for the Unlock of the other locks. One that is still held then stays until
// its Unlock, or until the process ends.
//
// A job of [Client.RunOnce] that has begun goes on undisturbed, with the calls
// that it makes, unless TakeOver will repeat it.
//
// Inside a Work, call [Client.CloseFrom].
func (c *Client) Close() error {
	return c.CloseFrom(context.Background())
}

// CloseFrom is like Close, but does not wait for the [Work] that was given ctx,
// or for those around it. Their locks stay until they return. The end of ctx
// does not limit the wait.
func (c *Client) CloseFrom(ctx context.Context) error {
	c.mu.Lock()
	if !isClosed(c.closed) {
		close(c.closed)
	}
	conn := c.conn
	c.mu.Unlock()
	isInside := markClosers(ctx)
	if conn != nil && conn.drain(isInside) && !isInside {
		c.links.Wait()
	}
	return nil
}

// Lock waits for a lock, also when another goroutine of this program has it.
// The options may be nil. The context limits only the wait.
func (c *Client) Lock(ctx context.Context, name string, options *Options) (*Lock, error) {
	lock, err := c.acquire(onlyInWork(ctx), name, orZero(options).request(name, false))
	return lock, describe("lock", name, err)
}

// TryLock is like Lock, but fails with [ErrBusy] instead of joining a queue.
// It still waits while the cluster cannot grant, so give it a timeout.
func (c *Client) TryLock(ctx context.Context, name string, options *Options) (*Lock, error) {
	lock, err := c.acquire(onlyInWork(ctx), name, orZero(options).request(name, true))
	return lock, describe("lock", name, err)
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
	isClosing := isClosed(c.closed)
	if c.conn != nil && c.conn.loss() == nil && (!isClosing || hasBegunRun(locksOf(ctx))) {
		return c.conn, nil
	}
	if isClosing {
		return nil, ErrClosed
	}
	config, err := c.config.resolve()
	if err != nil {
		return nil, err
	}
	link, err := openLink(config)
	if err != nil {
		return nil, err
	}
	conn := open(link.stream, config, c.now)
	c.conn = conn
	c.links.Add(1)
	go func() {
		defer c.links.Done()
		<-conn.done
		for len(conn.runningWork()) > 0 { // The end of the link frees the locks.
			time.Sleep(workPoll)
		}
		link.close()
	}()
	return conn, nil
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
