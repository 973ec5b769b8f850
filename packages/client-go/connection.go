package holdfast

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	pingEvery     = 250 * time.Millisecond
	helloPatience = 30 * time.Second
)

// A connection is one session, with one deadline for all its locks.
type connection struct {
	now      func() time.Duration
	mayBlock time.Duration
	greeted  chan struct{}    // closed by the agent's hello, or by the end before it
	refusal  error            // why no hello came
	done     chan struct{}    // closed when all locks are marked as lost
	wake     chan struct{}    // notifies the writer of new lines
	writeNow func([]byte) int // writes what fits without a wait

	// mu guards the rest, and each Lock. Nobody waits while holding it.
	mu       sync.Mutex
	out      []byte
	writing  bool  // the writer has lines, and later ones must follow them
	serial   int64 // the last number of a call or a lock
	calls    map[int64]call
	locks    map[int64]*Lock
	held     int // the locks that were granted, and that the agent may still have
	pinged   time.Duration
	deadline time.Duration
	alarm    *time.Timer
	inDoubt  bool
	ended    *LostError
}

// A call waits for its completion. The reader runs settle before the next line.
type call struct {
	settle func(*reply) error
	result chan error
}

func open(link io.ReadWriter, config Config, now func() time.Duration) *connection {
	c := &connection{
		now: now, mayBlock: config.MayBlock, pinged: -pingEvery, writeNow: directWriter(link),
		greeted: make(chan struct{}), done: make(chan struct{}), wake: make(chan struct{}, 1),
		calls: map[int64]call{}, locks: map[int64]*Lock{},
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alarm = time.AfterFunc(pingEvery, func() { c.loss() })
	hello := &message{Kind: "hello", Version: 1, Name: config.Name, PID: os.Getpid()}
	hello.Token, hello.MayBlockMs = config.Token, config.MayBlock.Milliseconds()
	if hello.Name == "" && len(os.Args) > 0 {
		hello.Name = filepath.Base(os.Args[0])
	}
	opened := now()
	if !c.send(hello) {
		c.end(&LostError{"refused", "the name or the token is too long"})
	}
	go c.read(link)
	go c.write(link)
	go c.keepAlive(opened)
	return c
}

// loss reads the clock, and reports why the connection has ended, if it has.
func (c *connection) loss() *LostError {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expire()
	return c.ended
}

// failedWith reports whether err is an end after which a request may be made again.
func (c *connection) failedWith(err error) bool {
	lost := c.loss()
	return lost != nil && err == error(lost) && forCaller(err) == err && lost.Reason != "revoked"
}

func (c *connection) close(why *LostError) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.end(why)
}

func (c *connection) read(link io.Reader) {
	for lines := bufio.NewReader(link); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			c.close(&LostError{"disconnected", "the agent has ended the connection"})
			return
		}
		var r reply
		err = json.Unmarshal(line, &r)
		c.mu.Lock()
		c.expire()
		if handle, known := handlers[r.Kind]; err != nil && (known || r.Kind == "") {
			c.end(&LostError{"unreadable", fmt.Sprintf("the agent has sent a wrong line: %v", err)})
		} else if known && c.ended == nil {
			handle(c, &r)
		}
		c.mu.Unlock()
	}
}

// write has a goroutine of its own, so that a stopped agent blocks no caller.
func (c *connection) write(link io.Writer) {
	var lines []byte
	for {
		select {
		case <-c.done:
			return
		case <-c.wake:
		}
		c.mu.Lock()
		lines, c.out, c.writing = c.out, lines[:0], true
		c.mu.Unlock()
		if _, err := link.Write(lines); err != nil {
			return // The reader ends the connection, after the agent's last lines.
		}
		c.mu.Lock()
		c.writing = false
		c.mu.Unlock()
	}
}

func (c *connection) keepAlive(opened time.Duration) {
	ticker := time.NewTicker(pingEvery)
	defer ticker.Stop()
	for {
		select {
		case <-c.done:
			return
		case <-ticker.C:
		}
		c.mu.Lock()
		c.expire() // The alarm does not count a suspend.
		if !isClosed(c.greeted) && c.now()-opened > helloPatience {
			c.end(&LostError{"silent", "see whether the agent is stopped"})
		}
		if len(c.locks)+len(c.calls) > 0 {
			c.ping()
		}
		c.mu.Unlock()
	}
}

// The caller of everything below holds mu.

var handlers = map[string]func(*connection, *reply){
	"hello":  func(c *connection, _ *reply) { c.greet(nil) },
	"closed": func(c *connection, r *reply) { c.end(&LostError{r.Reason, r.Detail}) },
	"recall": func(c *connection, r *reply) { c.send(&message{Kind: "heard", Recall: &r.Recall}) },
	"pong": func(c *connection, r *reply) {
		c.deadline, c.inDoubt = time.Duration(r.Sent+r.TrustMs)*time.Millisecond, false
		c.alarm.Reset(c.deadline - c.now())
		c.expire()
	},
	"completion": func(c *connection, r *reply) {
		if call, ok := c.calls[r.Call]; ok {
			delete(c.calls, r.Call)
			call.result <- call.settle(r)
		}
	},
	"lost": func(c *connection, r *reply) {
		if lock := c.locks[r.Lock]; lock != nil {
			lock.drop(&LostError{r.Reason, r.Detail})
		}
	},
	"blocking": func(c *connection, r *reply) {
		if lock := c.locks[r.Lock]; lock != nil {
			lock.notify(r.Mode)
		}
	},
}

func (c *connection) greet(refusal error) {
	if !isClosed(c.greeted) {
		c.refusal = refusal
		close(c.greeted)
	}
}

// expire reads the clock, and invalidates all locks once the lease has expired.
func (c *connection) expire() {
	if c.held == 0 {
		return
	}
	if late := c.now() - c.deadline; late >= 0 && late >= c.mayBlock {
		c.end(&LostError{"expired", "the program, its agent or the cluster was silent for too long"})
	} else if late >= 0 && !c.inDoubt {
		c.inDoubt = true
		for _, lock := range c.locks {
			lock.cancel()
		}
	}
}

// end marks all locks as lost. Only after that may the client close the link.
func (c *connection) end(why *LostError) {
	if c.ended != nil {
		return
	}
	c.ended = why
	for _, lock := range c.locks {
		lock.drop(why)
	}
	for _, call := range c.calls {
		call.result <- why
	}
	c.calls = nil
	if forCaller(why) == error(why) {
		c.greet(fmt.Errorf("%w: no answer to hello (%s): %s", ErrNoAgent, why.Reason, why.Detail))
	}
	c.greet(why)
	c.alarm.Stop()
	close(c.done)
}

// start sends a call. The channel gets the result of settle, or the end of the connection.
func (c *connection) start(m *message, settle func(*reply) error) <-chan error {
	result := make(chan error, 1)
	if c.ended != nil {
		result <- c.ended
		return result
	}
	if c.now()-c.pinged >= pingEvery {
		c.ping()
	}
	c.serial++
	if m.Call = c.serial; c.send(m) {
		c.calls[m.Call] = call{settle, result}
	} else {
		result <- settle(&reply{Outcome: "refused", Reason: "a name, label or value is too long"})
	}
	return result
}

func (c *connection) ping() {
	c.pinged = c.now()
	sent := c.pinged.Milliseconds()
	c.send(&message{Kind: "ping", Sent: &sent})
}

// send queues a line, unless it is so long that the agent could not name its call.
func (c *connection) send(m *message) bool {
	line, err := json.Marshal(m)
	if err != nil || len(line) >= lineBytesMax {
		return false
	}
	line = append(line, '\n')
	if !c.writing && len(c.out) == 0 {
		// Waking the writer costs more than the write.
		if line = line[c.writeNow(line):]; len(line) == 0 {
			return true
		}
	}
	c.out = append(c.out, line...)
	select {
	case c.wake <- struct{}{}:
	default:
	}
	return true
}
