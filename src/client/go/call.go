package quorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"quorder.example/quorder/internal/codec"
)

const (
	callsMax     = 65536    // Calls in progress.
	callBytesMax = 64 << 20 // The total size of their requests.
	redirectsMax = 2        // Consecutive redirects that are followed without a pause.
	// The pause before a call is repeated, and the longest pause that a node can request.
	retryLeast     = 20 * time.Millisecond
	retryMost      = time.Second
	retryAfterMost = 10 * time.Second
)

// These errors are shared, so a call returns a copy.
var (
	errNoAnswer = failure(ErrTimeout, nil, "The call timed out before a node responded.")
	errClosed   = failure(ErrClosed, nil, "The client is closed.")
	errCanceled = failure(ErrCanceled, nil, "The call was canceled.")
	errRestored = failure(ErrVersionConflict, nil, "The cluster has been restored.")
)

// A call is one request of the program. It runs on the caller's goroutine, and sends copies until
// the outcome is known. judge.go has the rules.
type call struct {
	method       string
	params       params
	result       any // Points to the variable for the result; may be nil.
	to           route
	wait         time.Duration // How long a node may wait for orders or events.
	isWrite      bool
	ids          []scopedID // The request ids by which the cluster recognizes a repeat.
	deduplicated bool       // The cluster recognizes a repeat, even without ids.
	isBatch      bool       // A batch that is not atomic: its results are in parts.
	epoch        int64      // If not 0, only nodes of this epoch get the request.

	answeredEpoch int64 // Of the node that has answered the last copy.

	client    *Client
	request   []byte
	hasWait   bool
	deadline  time.Time
	attempts  int
	redirects int
	doubt     bool
	liveUntil time.Time
	last      *Error // The error of the last copy.
	parts     []part

	emptyReads  int // Of the token file.
	hasNewToken bool
}

// A part is the known result of one operation of a batch that is not atomic.
type part struct {
	Receipt codec.Raw `msgpack:"receipt,omitempty"`
	Error   codec.Raw `msgpack:"error,omitempty"`
	refusal *nodeError
}

// do executes a call.
func (c *Client) do(ctx context.Context, k *call) error {
	encoder := codec.NewEncoder()
	defer encoder.Release()
	k.client, k.hasWait = c, k.wait > 0
	if e := encodeRequest(encoder, k.method, k.params, k.hasWait); e != nil {
		return k.report(e)
	}
	k.request = encoder.Bytes()

	size := int64(len(k.request))
	calls, bytes := c.cluster.calls.Add(1), c.callBytes.Add(size)
	defer c.cluster.calls.Add(-1)
	defer c.callBytes.Add(-size)

	now := time.Now()
	var ok bool
	if k.deadline, ok = ctx.Deadline(); !ok {
		k.deadline = now.Add(k.wait + c.cluster.config.Timeout)
	}
	if len(k.ids) > 0 {
		k.deduplicated = true
		k.liveUntil = c.late.liveUntil(k.ids)
		k.doubt = k.liveUntil.After(now)
	}
	if (calls > callsMax || bytes > callBytesMax) && k.params.get(keyLoop) == nil {
		return k.giveUp(failure(ErrLocalOverloaded, nil, "%d calls are in progress; wait for some of them.", calls-1))
	}
	return k.run(ctx)
}

func (k *call) run(ctx context.Context) error {
	for {
		n, c, rejection := k.acquire(ctx)
		if rejection != nil {
			return k.giveUp(rejection)
		}
		if c == nil {
			return k.interrupted(ctx)
		}
		v, refusal := k.attempt(ctx, n, c)
		switch {
		case v == final && refusal == nil:
			return nil
		case v == final:
			return k.report(refusal.Error)
		case v == unknown:
			return k.giveUp(k.last)
		}
		pause := k.pause(v, refusal)
		if pause >= time.Until(k.deadline) || pause > 0 && !k.await(ctx, nil, nil, pause) {
			return k.interrupted(ctx)
		}
	}
}

// acquire waits for a connection with room for the call. It returns none if the call must end,
// and an error if the reason is the id or the epoch of the cluster.
func (k *call) acquire(ctx context.Context) (*node, *conn, *Error) {
	cl := k.client.cluster
	for ctx.Err() == nil && !k.client.closed.Load() {
		left := time.Until(k.deadline)
		if left <= 0 {
			break
		}
		n, c, changed := cl.choose(k.to)
		if c == nil {
			if rejection := cl.rejection(k.to); rejection != nil {
				return nil, nil, rejection
			}
			k.await(ctx, changed, nil, left)
			continue
		}
		if k.epoch != 0 && k.epoch != c.epoch.Load() {
			return nil, nil, errRestored
		}
		select {
		case c.room <- struct{}{}:
			return n, c, nil
		default:
		}
		if k.await(ctx, c.closed, c.room, left) {
			return n, c, nil // If c is closed, the copy fails without being sent.
		}
	}
	return nil, nil, nil
}

// await waits until event is closed, it has acquired a unit of room, or the duration has passed. It
// returns false if the call was canceled, or if it has waited for room in vain.
func (k *call) await(ctx context.Context, event <-chan struct{}, room chan<- struct{}, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-event:
		return true
	case room <- struct{}{}:
		return true
	case <-timer.C:
		return room == nil
	case <-ctx.Done():
	case <-k.client.cluster.ctx.Done():
	}
	return false
}

// attempt sends one copy and judges the answer. It also returns the node's error, if there is one.
func (k *call) attempt(ctx context.Context, n *node, c *conn) (verdict, *nodeError) {
	now := time.Now()
	past := history{doubt: k.doubt, live: now.Before(k.liveUntil), deduplicated: k.deduplicated}
	x := k.send(ctx, c, now)
	defer x.release()
	k.answeredEpoch = c.epoch.Load()

	var refusal *nodeError
	if x.lost == nil {
		var err error
		if refusal, err = k.decode(x); err != nil {
			x.lost, x.sent = notANode(c.address, err), true
			c.fail(x.lost)
		}
	}
	if x.lost != nil {
		if x.sent {
			k.putInDoubt(x)
		}
		if k.last == nil || x.lost != errNoAnswer {
			k.last = x.lost
		}
		return again, nil
	}
	if refusal != nil {
		return k.judgeToken(c, refusal, k.judgeError(x, n, c, refusal, past)), refusal
	}
	v := final
	for _, p := range k.parts {
		if p.refusal == nil {
			continue
		}
		if p.refusal.doubtful() {
			k.putInDoubt(x)
		}
		k.last, v = p.refusal.Error, max(v, judge(p.refusal, past))
	}
	return k.judgeToken(c, nil, v), nil
}

// send transmits a copy, and waits until it is answered or lost.
func (k *call) send(ctx context.Context, c *conn, now time.Time) *exchange {
	left := k.deadline.Sub(now)
	if k.wait >= left {
		// A node that waits beyond the deadline could assign an order to a caller that has left.
		k.wait = max(left/2, 0)
	}
	x := newExchange()
	x.timeout, x.wait = copyTimeout(k.client.cluster.config.AttemptTimeout, left-k.wait), -1
	if k.hasWait {
		x.wait = k.wait
	}
	x.isCall, x.deadline, x.due = true, k.deadline, now.Add(k.wait+x.timeout+answerGrace)
	x.isAlone = k.client.cluster.calls.Load() == 1
	c.send(k.request, x)
	if canceled := ctx.Done(); canceled != nil {
		select {
		case <-x.done:
			return x
		case <-canceled:
			c.abandon(x, errNoAnswer)
			if k.isWrite && k.hasWait {
				c.cancelWait(x)
			}
		}
	}
	<-x.done
	return x
}

// decode stores the result of an answer, or returns its error.
func (k *call) decode(x *exchange) (*nodeError, error) {
	switch {
	case x.isError:
		return parseError(x.answer)
	case k.isBatch:
		return nil, k.mergeParts(x.answer)
	case k.result != nil:
		return nil, codec.Unmarshal(x.answer, k.result)
	}
	return nil, nil
}

// mergeParts stores the results of a batch. An operation keeps its receipt, even if the answer to a
// later copy has none.
func (k *call) mergeParts(answer []byte) error {
	var batch struct {
		Results []part `msgpack:"results"`
	}
	err := codec.Unmarshal(answer, &batch)
	if err != nil || len(batch.Results) != len(k.ids) {
		return errors.New("it sent invalid results of a batch")
	}
	for i := range batch.Results {
		if p := &batch.Results[i]; k.parts != nil && k.parts[i].refusal == nil {
			*p = k.parts[i]
		} else if p.Receipt == nil {
			if p.refusal, err = parseError(p.Error); err != nil {
				return err
			}
		}
	}
	k.parts = batch.Results
	return nil
}

// judgeError judges an error that applies to the whole copy.
func (k *call) judgeError(x *exchange, n *node, c *conn, e *nodeError, past history) verdict {
	k.last = e.Error
	if e.doubtful() {
		k.putInDoubt(x)
	}
	switch e.Code {
	case ErrNotLeader, ErrUnavailable, ErrTimeout, codeUnknownOutcome:
		if !isScanning(e.Error) {
			k.client.cluster.suspect(n)
		} else if k.params.get(keyLoop) != nil {
			return final // The worker retries. A last, short copy could time out and look like an outage.
		}
	case ErrPositionLost:
		if !k.client.cluster.knowsEpoch() {
			return again
		}
	case ErrUnauthorized:
		if file := k.client.cluster.config.TokenFile; file != "" && c.token.token == "" {
			e.Message = fmt.Sprintf("The token file %s is empty.", file)
		}
	}
	v := judge(e, past)
	if v == final && k.parts != nil {
		return again // An earlier copy of the batch was executed in part.
	}
	return v
}

func (k *call) putInDoubt(x *exchange) {
	if k.isWrite {
		k.doubt, k.liveUntil = true, later(k.liveUntil, liveUntil(x.timeout))
	}
}

// pause returns the time to wait before the next copy. e may be nil.
func (k *call) pause(v verdict, e *nodeError) time.Duration {
	if v == awaitToken {
		return emptyPause
	}
	if v == againLate {
		return time.Until(k.liveUntil)
	}
	if v == redirected && e != nil {
		// Two nodes may each name the other as the leader, so the number of redirects is limited.
		if k.client.cluster.redirect(e.leader()) && k.to == toLeader && k.redirects < redirectsMax {
			k.redirects++
			return 0
		}
		k.redirects = 0
	}
	k.attempts++
	if e != nil {
		if ms, _ := e.Details["retry_after_ms"].(int64); ms > 0 {
			requested := time.Duration(min(ms, retryAfterMost.Milliseconds())) * time.Millisecond
			return requested + rand.N(requested/4)
		}
	}
	return backoff(k.attempts-1, retryLeast, retryMost)
}

// interrupted ends a call whose time is over, whose context has ended, or whose client is closed.
func (k *call) interrupted(ctx context.Context) error {
	if k.client.closed.Load() {
		return k.giveUp(errClosed)
	}
	e := *errCanceled
	if !errors.Is(ctx.Err(), context.Canceled) {
		e = *cmp.Or(k.last, k.client.cluster.whyNoAnswer())
	}
	if e.Outcome == ErrRefused && !k.doubt {
		e = *failure(ErrTimeout, nil, "The call timed out before this error was confirmed: %s", e.Message)
	}
	e.cause = errors.Join(cmp.Or(ctx.Err(), context.DeadlineExceeded), e.cause)
	return k.giveUp(&e)
}

// giveUp ends a call that has no final answer.
func (k *call) giveUp(last *Error) error {
	doneInPart := slices.ContainsFunc(k.parts, func(p part) bool { return p.refusal == nil })
	if !k.doubt && !doneInPart {
		return k.report(last)
	}
	remedy := "check it before you retry the call"
	if len(k.ids) > 0 {
		remedy = "retry the call with the same request id to find out"
		k.client.late.add(k.ids, k.liveUntil)
	}
	e := failure(codeUnknownOutcome, last.cause, "The outcome is unknown; %s. The last error: %s", remedy, last.Message)
	e.Outcome = ErrUnknownOutcome
	return k.report(e)
}

// report returns a copy of e for the caller.
func (k *call) report(e *Error) error {
	own := *e
	own.RequestIDs = nil
	for i, one := range k.ids {
		if i == 0 || k.isBatch { // The orders of an atomic batch share one id.
			own.RequestIDs = append(own.RequestIDs, one.id)
		}
	}
	own.nameMissing(k.params)
	return &own
}
