package quorder

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorder.example/quorder/internal/codec"
)

const (
	messageMax = 1 << 20 // Bytes, in both directions.
	// The protocol allows 1,024 unanswered requests on a connection. The rest is reserved for hello.
	connCallsMax = 1000
	bufferSize   = 64 << 10
	// An empty socket accepts a request of this size without blocking.
	directMax = 2 << 10
	// A node that has not answered this long after a copy's timeout is stuck.
	answerGrace = time.Second
)

// An exchange is one request on a connection, and its answer.
type exchange struct {
	timeout, wait time.Duration // The parameters timeout_ms and wait_ms. A negative wait is omitted.
	deadline      time.Time     // The caller stops waiting then.
	due           time.Time     // The connection is closed if there is no answer by then.
	msgid         uint32
	end           int64 // The offset of the request's end in the connection's output.
	isCall        bool  // It holds a unit of conn.room.
	isAlone       bool  // The client has no other call that could share a write.

	// done receives one signal, after the following fields have been set.
	done    chan struct{}
	answer  []byte // The result, or the node's error.
	isError bool
	lost    *Error // The reason why there is no answer.
	sent    bool   // With lost: the node may have received the whole request.
}

var exchanges = sync.Pool{New: func() any { return &exchange{done: make(chan struct{}, 1)} }}

func newExchange() *exchange { return exchanges.Get().(*exchange) }

// release recycles x. The caller must have received its signal, if it was sent.
func (x *exchange) release() {
	*x = exchange{done: x.done, answer: x.answer[:0]}
	exchanges.Put(x)
}

// A conn is one pipelined connection to a node. Callers append requests to a buffer. One goroutine
// writes all that has accumulated, and another one reads the answers.
type conn struct {
	address string
	socket  net.Conn
	room    chan struct{} // A semaphore for the unanswered calls.
	wake    chan struct{} // Signals that out is not empty.
	closed  chan struct{}
	heard   atomic.Pointer[time.Time] // When the last bytes arrived.
	token   reading                   // From the opening of the connection.
	epoch   atomic.Int64              // From the last answer to hello.

	writing sync.Mutex // Held from takeBatch to the end of writeBatch.
	batch   []byte

	mu      sync.Mutex
	err     *Error // The reason why the connection is closed.
	pending map[uint32]*exchange
	lastID  uint32
	out     []byte
	queued  int64 // All bytes that were appended to out.
	written int64 // All bytes that the writer has taken from out.
}

func newConn(address string, socket net.Conn) *conn {
	c := &conn{
		address: address,
		socket:  socket,
		room:    make(chan struct{}, connCallsMax),
		wake:    make(chan struct{}, 1),
		closed:  make(chan struct{}),
		pending: map[uint32]*exchange{},
	}
	c.heard.Store(new(time.Time))
	return c
}

// send queues a copy of a request from encodeRequest. x.done will receive a signal.
func (c *conn) send(request []byte, x *exchange) {
	if c.enqueue(request, x) {
		c.writeBatch()
	}
}

// enqueue reports whether the caller must call writeBatch, which is cheaper than waking the writer.
func (c *conn) enqueue(request []byte, x *exchange) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		x.lost = c.err
		x.done <- struct{}{}
		return false
	}
	for c.lastID++; c.lastID == 0 || c.pending[c.lastID] != nil; {
		c.lastID++
	}
	x.msgid = c.lastID
	before := len(c.out)
	c.out = appendCopy(c.out, request, x)
	c.queued += int64(len(c.out) - before)
	x.end = c.queued
	c.pending[x.msgid] = x
	// If all earlier requests are answered, the socket is empty.
	if x.isAlone && len(c.pending) == 1 && len(c.out) <= directMax && c.writing.TryLock() {
		c.takeBatch()
		return true
	}
	if before == 0 {
		select {
		case c.wake <- struct{}{}:
		default:
		}
	}
	return false
}

// appendCopy appends [0, msgid, method, [params]], and completes params with the times of x.
func appendCopy(out, request []byte, x *exchange) []byte {
	out = binary.BigEndian.AppendUint32(append(out, "\x94\x00\xce"...), x.msgid)
	out = append(out, request...)
	out = binary.BigEndian.AppendUint32(append(out, "\xaatimeout_ms\xce"...), uint32(x.timeout.Milliseconds()))
	if x.wait >= 0 {
		out = binary.BigEndian.AppendUint32(append(out, "\xa7wait_ms\xce"...), uint32(x.wait.Milliseconds()))
	}
	return out
}

// abandon ends the wait for the answer to x, unless it has already ended.
func (c *conn) abandon(x *exchange, why *Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending[x.msgid] == x {
		c.detach(x, why)
	}
}

// cancelWait keeps the node from assigning work to x, whose caller has left.
func (c *conn) cancelWait(x *exchange) {
	e := codec.NewEncoder()
	defer e.Release()
	if encodeRequest(e, "wait.cancel", params{{"request", x.msgid}}, false) == nil {
		c.send(e.Bytes(), &exchange{timeout: x.timeout, wait: -1, done: make(chan struct{}, 1)})
	}
}

// detach replaces x by an exchange without a caller, because the node will still answer.
func (c *conn) detach(x *exchange, why *Error) {
	c.pending[x.msgid] = &exchange{due: x.due, msgid: x.msgid, isCall: x.isCall, done: make(chan struct{}, 1)}
	x.lost, x.sent = why, true
	x.done <- struct{}{}
}

// expire ends the calls whose deadline has passed, which saves a timer for each call. It reports
// whether an answer is overdue.
func (c *conn) expire(now time.Time) (stuck bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, x := range c.pending {
		stuck = stuck || x.isCall && now.After(x.due)
		if !x.deadline.IsZero() && now.After(x.deadline) {
			c.detach(x, errNoAnswer)
		}
	}
	return stuck
}

// fail closes the connection and ends its exchanges. Only the first call has an effect.
func (c *conn) fail(why *Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return
	}
	c.err = why
	reset(c.socket)
	close(c.closed)
	for _, x := range c.pending {
		x.lost, x.sent = why, x.end <= c.written
		x.done <- struct{}{}
	}
	c.pending = nil
}

// reset closes a socket with a TCP reset. The kernel then drops unsent requests, and a node that
// was suspended drops those that it has not read. Otherwise they could be executed at any time.
func reset(socket net.Conn) {
	if secure, ok := socket.(*tls.Conn); ok {
		socket = secure.NetConn()
	}
	if tcp, ok := socket.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	_ = socket.Close()
}

func (c *conn) writeLoop() {
	for {
		select {
		case <-c.wake:
		case <-c.closed:
			return
		}
		// Answers arrive in groups, so other callers are probably about to send. Letting them run
		// first saves a system call for each of them.
		runtime.Gosched()
		c.writing.Lock()
		c.mu.Lock()
		c.takeBatch()
		c.mu.Unlock()
		c.writeBatch()
	}
}

// takeBatch moves the queued requests to batch. The caller holds both mutexes.
func (c *conn) takeBatch() {
	c.batch, c.out = c.out, c.batch[:0]
	c.written = c.queued
}

// writeBatch writes batch, and unlocks writing. After fail, the closed socket accepts nothing.
func (c *conn) writeBatch() {
	defer c.writing.Unlock()
	if _, err := c.socket.Write(c.batch); err != nil {
		c.fail(unreachable(c.address, err))
	}
	if cap(c.batch) > messageMax {
		c.batch = nil
	}
}

func (c *conn) readLoop() {
	buffer := make([]byte, 0, bufferSize)
	decoder := codec.NewDecoder()
	for {
		buffer = slices.Grow(buffer, bufferSize/2)
		n, readErr := c.socket.Read(buffer[len(buffer):cap(buffer)])
		now := time.Now()
		c.heard.Store(&now)
		rest, err := c.receive(decoder, buffer[:len(buffer)+n])
		if err != nil {
			c.fail(notANode(c.address, err))
			return
		}
		if readErr != nil {
			c.fail(unreachable(c.address, readErr))
			return
		}
		buffer = append(buffer[:0], rest...)
	}
}

// receive delivers the complete messages in data, and returns the rest.
func (c *conn) receive(d *codec.Decoder, data []byte) ([]byte, error) {
	for {
		d.Reset(data)
		switch err := c.receiveOne(d); {
		case err == nil:
			data = data[d.Offset():]
		case !errors.Is(err, io.ErrUnexpectedEOF):
			return nil, err
		case len(data) > messageMax:
			return nil, errors.New("it sent a message that is too large")
		default:
			return data, nil
		}
	}
}

func (c *conn) receiveOne(d *codec.Decoder) error {
	const response, notification = 1, 2
	length, err := d.List()
	if err != nil {
		return err
	}
	kind, err := d.Int()
	if err != nil {
		return err
	}
	var msgid int64
	switch {
	case kind == response && length == 4:
		if msgid, err = d.Int(); err != nil {
			return err
		}
	case kind != notification || length != 3:
		return errors.New("it sent an invalid message")
	}
	refusal, err := d.Raw()
	if err != nil {
		return err
	}
	result, err := d.Raw()
	switch {
	case err != nil || kind == notification: // This client subscribes to nothing.
		return err
	case string(refusal) != "\xc0":
		return c.deliver(uint32(msgid), refusal, true)
	}
	return c.deliver(uint32(msgid), result, false)
}

func (c *conn) deliver(msgid uint32, answer []byte, isError bool) error {
	c.mu.Lock()
	x := c.pending[msgid]
	delete(c.pending, msgid)
	c.mu.Unlock()
	if x == nil {
		return errors.New("it responded to a request that was never sent")
	}
	if x.isCall {
		<-c.room
	}
	x.answer, x.isError = append(x.answer, answer...), isError
	x.done <- struct{}{}
	return nil
}

func unreachable(address string, err error) *Error {
	if errors.Is(err, io.EOF) {
		return failure(ErrUnreachable, nil, "%s: the node closed the connection.", address)
	}
	return failure(ErrUnreachable, err, "%s: %v.", address, err)
}

func notANode(address string, err error) *Error {
	return failure(ErrProtocol, nil, "%s is not a node of this cluster: %v.", address, err)
}
