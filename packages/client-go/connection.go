package holdfast

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// How soon queued lines are offered to a full wire again.
const flushPause = 5 * time.Millisecond

// A connection is one session, with one deadline for all its locks.
type connection struct {
	config    Config
	now       func() time.Duration
	opened    time.Duration
	wire      wire
	heartbeat heartbeat
	done      chan struct{} // closed when all locks are marked as lost

	greeted  chan struct{} // closed by the agent's hello, or by the end before it
	refusal  error         // why no hello came
	callsMax int
	revision int

	isActive     atomic.Bool // there are locks or calls
	deadline     instant
	pinged       instant
	pingedInTime instant // the last ping under a valid lease

	// See watchdog.go.
	contexts  liveContext // the head of the list
	peeked    instant     // the deadline by the pongs that are still unread
	hasLapsed atomic.Bool // contexts have ended, and their locks must follow

	// mu guards the rest, and each Lock. Only renew waits while holding it.
	mu        sync.Mutex
	in        string   // the start of a line
	out       [][]byte // the lines for which the wire has had no room
	flusher   *time.Timer
	serial    int64 // the last number of a call or a lock
	calls     map[int64]*call
	locks     map[int64]*Lock
	held      int           // the locks that were granted, and that the agent may still have
	answered  time.Duration // the latest ping that has a pong
	alarm     *time.Timer
	inDoubt   bool
	work      map[*Lock]time.Duration // until when the end of the link waits for each lock's work
	isClosing bool
	ended     *LostError
}

// A call waits for its completion. Its settle runs before the next line is handled.
type call struct {
	message *message
	settle  func(*reply) error
	result  chan error
	holders []Holder
}

func open(link io.ReadWriter, config Config, now func() time.Duration) *connection {
	c := &connection{
		config: config, now: now, opened: now(), callsMax: 10_000,
		greeted: make(chan struct{}), done: make(chan struct{}),
		calls: map[int64]*call{}, locks: map[int64]*Lock{}, work: map[*Lock]time.Duration{},
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wire = newWire(link, c.done)
	c.pinged.set(-pingEvery)
	c.alarm = time.AfterFunc(pingEvery, c.onAlarm)
	c.flusher = time.AfterFunc(pingEvery, c.poll)
	c.heartbeat.start(c.beat)
	if !c.send(config.hello()) {
		c.end(&LostError{"refused", "the name or the token is too long"})
	}
	go c.wire.watch(c.poll)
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

func (c *connection) poll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.serve()
}

// The caller of everything below holds mu.

func (c *connection) serve() {
	c.judge()
	c.receive()
	c.judge() // A pong may have shortened the lease. That counts before "heard" goes out.
	c.flush()
}

// receive handles all lines that have arrived.
func (c *connection) receive() {
	for c.ended == nil {
		chunk, err := c.wire.read()
		if err != nil {
			c.end(&LostError{"disconnected", fmt.Sprintf("the agent has ended the connection (%v)", err)})
		}
		if len(chunk) == 0 {
			c.peeked.set(0)
			return
		}
		for c.in += string(chunk); c.ended == nil && strings.Contains(c.in, "\n"); {
			var line string
			line, c.in, _ = strings.Cut(c.in, "\n")
			c.handle(line)
		}
	}
}

func (c *connection) handle(line string) {
	var r reply
	err := json.Unmarshal([]byte(line), &r)
	if handler, known := handlers[r.Kind]; err != nil && (known || r.Kind == "") {
		c.end(&LostError{"unreadable", fmt.Sprintf("the agent has sent a wrong line: %v", err)})
	} else if known {
		handler(c, &r)
	}
}

const olderAgent = "the agent runs Holdfast 0.4.0 or earlier, which is too old: upgrade all nodes, programs and agents to 0.5.0 first"

var handlers = map[string]func(*connection, *reply){
	"pong":   (*connection).onPong,
	"closed": func(c *connection, r *reply) { c.end(&LostError{r.Reason, r.Detail}) },
	"hello": func(c *connection, r *reply) {
		if r.Revision < 4 {
			c.end(&LostError{"refused", olderAgent})
			return
		}
		if r.CallsMax > 0 {
			c.callsMax = r.CallsMax
		}
		c.revision = r.Revision
		c.greet(nil)
	},
	"recall": func(c *connection, r *reply) {
		heard := message{Kind: "heard", Recall: &r.Recall}
		c.out = append([][]byte{heard.line()}, c.out...)
	},
	"holder": func(c *connection, r *reply) {
		if call := c.calls[r.Call]; call != nil {
			call.holders = append(call.holders, r.holder())
		}
	},
	"completion": func(c *connection, r *reply) {
		if call := c.calls[r.Call]; call != nil {
			delete(c.calls, r.Call)
			r.holders = call.holders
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
			lock.wanted = r.grant().span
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
	c.calls, c.out = nil, nil
	if forCaller(why) == error(why) {
		c.greet(fmt.Errorf("%w: no answer to hello (%s): %s", ErrNoAgent, why.Reason, why.Detail))
	}
	c.greet(why)
	c.alarm.Stop()
	c.heartbeat.stop()
	close(c.done)
}

// start sends a call. The channel gets the result of settle, or the end of the connection.
func (c *connection) start(m *message, settle func(*reply) error) <-chan error {
	result := make(chan error, 1)
	if c.ended != nil {
		result <- c.ended
		return result
	}
	if c.isClosing && !m.outlastsClose() {
		result <- errClosing
		return result
	}
	c.isActive.Store(true)
	if c.now()-c.pinged.get() >= pingEvery {
		c.ping()
	}
	c.serial++
	if m.Call = c.serial; c.send(m) {
		c.calls[m.Call] = &call{message: m, settle: settle, result: result}
	} else {
		result <- settle(&reply{Outcome: "refused", Reason: "a name, label or value is too long"})
	}
	return result
}

// send queues a line, unless it is so long that the agent could not name its call.
func (c *connection) send(m *message) bool {
	line := m.line()
	if len(line) > lineBytesMax {
		return false
	}
	if c.out = append(c.out, line); len(c.out) == 1 {
		c.flush()
	}
	return true
}

func (c *connection) flush() {
	for len(c.out) > 0 && c.wire.hasRoom() && c.wire.write(c.out[0]) {
		c.out[0], c.out = nil, c.out[1:]
	}
	if len(c.out) > 0 {
		c.flusher.Reset(flushPause)
	}
}
