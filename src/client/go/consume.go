package quorder

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"runtime/debug"
	"slices"
	"time"
)

const (
	defaultLimit = 100         // The cluster's default for the events of a lease.
	stoppedPause = time.Second // Between two requests while the consumer is stopped.
	forever      = time.Duration(math.MaxInt64)
)

// A Handler processes one event of a consumer. If it returns an error, panics or calls
// runtime.Goexit, the event is delivered again after a delay, and later events of its order wait.
// ctx ends with that of [Client.Consume], and when the worker has lost its lease.
type Handler func(ctx context.Context, d *Delivery) error

// A Delivery is an event that a consumer passes to its handler.
type Delivery struct {
	Event
	Attempt int `json:"attempt"` // The number of this delivery, from 1.
	// Order is the order as it was when the event was leased. It is nil without
	// [ConsumerConfig.Include], and if the order was removed.
	Order *IncludedOrder `json:"order,omitempty"`

	operations []Operation
	finished   bool
	err        error
}

// Then adds operations that follow if the handler returns nil. The cluster executes them and marks
// the event as done in one atomic step, so they happen exactly once. If one is refused, the event
// has failed.
func (d *Delivery) Then(operations ...Operation) { d.operations = append(d.operations, operations...) }

// Consume calls handler for the events of a consumer, until ctx ends or the cluster refuses the
// worker. It outlasts outages. With [WithWait], it returns nil after that time without events. It
// also accepts [WithLimit] and [WithActor].
//
// Workers that consume at the same time share the events. Each one runs up to
// [ConsumerConfig.Concurrency] handlers at once, but those of one order in sequence. An event may be
// delivered twice after a crash. When ctx ends, Consume waits for the running handlers and stores
// their results, so that other workers get the remaining events at once.
func (c *Client) Consume(ctx context.Context, name string, handler Handler, options ...Option) error {
	w := worker{client: c, name: name, handler: handler, params: newParams(options, Option{"name", name}, inLoop)}
	w.log = c.cluster.config.Logger.With("consumer", name)
	wait, ok := w.params.get(keyWait).(time.Duration)
	if !ok {
		wait = forever
	}
	for {
		l, err := w.take(ctx, wait)
		if l != nil {
			err = w.process(ctx, l)
		}
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil || l == nil:
			return err
		}
	}
}

// A worker is one call of Consume.
type worker struct {
	client  *Client
	name    string
	handler Handler
	params  params // Of consumer.take.
	log     *slog.Logger

	// From the consumer's definition, which is read again when a lease is lost.
	leaseTime   time.Duration
	concurrency int
}

// lease is the result of consumer.take.
type lease struct {
	ID          string      `msgpack:"lease"`
	Events      []*Delivery `msgpack:"events"`
	Concurrency int         `msgpack:"concurrency"`
	Stopped     *string     `msgpack:"stopped"`
}

// take returns the next lease, or nil after wait without events.
func (w *worker) take(ctx context.Context, wait time.Duration) (*lease, error) {
	begin := time.Now()
	left := func() time.Duration { return max(wait-time.Since(begin), 0) }
	for id := newRequestID(); ; {
		l, err := w.request(ctx, id, min(left(), pollWait))
		pause := retryLeast
		switch {
		case err == nil && l.ID != "":
			return &l, nil
		case w.client.closed.Load():
			return nil, failure(ErrClosed, nil, "%s", errClosed.Message)
		case left() == 0 || err != nil && !isOutage(err):
			return nil, err
		case err == nil: // After an error, the same id returns the lease that may have been granted.
			if id, pause = newRequestID(), 0; l.Stopped != nil {
				pause = min(left(), stoppedPause)
			}
		}
		if err := sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// request sends consumer.take. If ctx ends, the request still waits on the node and may get a lease,
// which would block its shard. So the call continues in the background, and releases that lease.
func (w *worker) request(ctx context.Context, id string, wait time.Duration) (lease, error) {
	if w.leaseTime == 0 {
		consumer, err := w.client.GetConsumer(ctx, w.name, inLoop, Option{"skip_lag", true})
		if err != nil {
			return lease{}, err
		}
		w.leaseTime, w.concurrency = max(consumer.Lease, time.Second), consumer.Concurrency
	}
	p := newParams(w.params, WithRequestID(id), WithWait(wait))
	if p.get("limit") == nil && w.concurrency > defaultLimit {
		p.set("limit", w.concurrency)
	}
	var l lease
	answered := make(chan error)
	go func() {
		detached := context.WithoutCancel(ctx)
		err := w.client.invoke(detached, "consumer.take", p, &l)
		select {
		case answered <- err:
		case <-ctx.Done():
			if l.ID != "" {
				_ = w.report(detached, l.ID, nil)
			}
		}
	}()
	select {
	case err := <-answered:
		return l, err
	case <-ctx.Done():
		return lease{}, ctx.Err()
	}
}

// process handles the events of a lease and stores the results. It renews the lease until then, so
// a handler may run for hours.
func (w *worker) process(ctx context.Context, l *lease) error {
	detached := context.WithoutCancel(ctx)
	handling, stopHandling := context.WithCancel(ctx)
	defer stopHandling()
	defer context.AfterFunc(w.client.cluster.ctx, stopHandling)()
	renewing, stopRenewing := context.WithCancel(detached)
	renewed := make(chan struct{})
	go func() {
		defer close(renewed)
		w.renew(renewing, l.ID, stopHandling)
	}()

	w.concurrency = max(l.Concurrency, 1)
	finished := dispatch(handling, l.Events, w.concurrency, w.handle)
	err := w.report(detached, l.ID, finished)
	stopRenewing()
	<-renewed
	if errors.Is(err, errLeaseLost) {
		w.log.Warn("quorder: a lease has ended early; its events are delivered again")
		w.leaseTime, err = 0, nil // The definition may now have a shorter lease.
	}
	return err
}

var (
	errLeaseLost = errors.New("the lease is lost")
	errGoexit    = errors.New("the handler has called runtime.Goexit")
)

// renew extends a lease until ctx ends. If the lease is lost, it calls onLoss.
func (w *worker) renew(ctx context.Context, id string, onLoss func()) {
	for sleep(ctx, w.leaseTime/3) == nil {
		// After other errors, the lease stays valid until another worker gets its shard.
		err := w.client.invoke(ctx, "consumer.renew", params{{"name", w.name}, {"lease", id}, inLoop}, nil)
		if errors.Is(err, ErrNotFound) {
			onLoss()
			return
		}
	}
}

// handle calls the handler for one event, and stores the result in d.
func (w *worker) handle(ctx context.Context, d *Delivery) {
	defer func() {
		// A panic becomes an error, so that one bad event cannot end every worker in turn.
		if value := recover(); value != nil {
			d.err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
		// A handler that was interrupted has not failed, so its event needs no delay.
		if d.finished = d.err == nil || ctx.Err() == nil; d.finished && d.err != nil {
			w.log.Warn("quorder: an event has failed", "seq", d.Seq, "order", d.ID, "error", d.err)
		}
	}()
	d.err = errGoexit // Remains if the handler does not return.
	d.err = w.handler(ctx, d)
}

// report stores the results of a lease. Its other events can be leased again at once.
func (w *worker) report(ctx context.Context, id string, finished []*Delivery) error {
	for {
		p, owners := doneParams(finished)
		err := w.client.invoke(ctx, "consumer.done", append(p, Option{"name", w.name}, Option{"lease", id}, inLoop), nil)
		e, ok := errors.AsType[*Error](err)
		switch {
		case isOutage(err):
			w.log.Warn("quorder: results may not be stored, so events may be redelivered", "error", err)
			return nil
		case !ok || e.Outcome != ErrRefused:
			return err
		case e.Code == ErrNotFound && (e.What == "lease" || e.What == "consumer"):
			return errLeaseLost
		case len(owners) == 0 || e.Index >= len(owners):
			return err
		case e.Index < 0 && owners[0] != owners[len(owners)-1]:
			// No single operation is named, so together they are probably too many or too large.
			// Report only the events up to the first one with operations.
			finished = finished[:slices.Index(finished, owners[0])+1]
		default:
			owner := owners[max(e.Index, 0)]
			owner.err = fmt.Errorf("%s: %s", string(e.Code), e.Message)
			w.log.Warn("quorder: an operation was refused", "seq", owner.Seq, "order", owner.ID, "error", err)
		}
	}
}
