package quorder

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// A shutdown waits for the open take, so the take waits only this long for an order, and for the
	// cluster.
	takeWait      = 2 * time.Second
	takeTimeout   = 10 * time.Second
	takeOrdersMax = 100 // The protocol's limit.
	// The shortest wait for an order while jobs or retries are pending, so that a short WithWait cannot spin.
	busyTakeWait = 500 * time.Millisecond
)

// WithDone names the event that [Client.Work] sends when its handler succeeds.
func WithDone(event string) Option { return unlessEmpty("done", event) }

// WithFailed names the event that [Client.Work] sends if its handler fails, if the event of
// [WithDone] is refused, or if the order is edited during the job. It usually returns the order to
// the queue. Without it, the state's timeout does that.
func WithFailed(event string) Option { return unlessEmpty("failed", event) }

// WithHeartbeat names an event that stays in the state and has `restart: true`. [Client.Work] sends
// it after each third of the time from the take to the order's deadline.
func WithHeartbeat(event string) Option { return unlessEmpty("heartbeat", event) }

// WithConcurrency sets how many handlers [Client.Work] runs at once. The default is 1.
func WithConcurrency(n int) Option { return Option{"concurrency", n} }

// WithRetry sets an order's backoff after each failure in [Client.Work]; the last delay repeats. It
// accepts up to 20 delays of at most 7 days, and none disables backoff. The default is 1 s, 10 s, 1 min
// and 10 min. Backoff needs a [WithFailed] that differs from [WithDone].
func WithRetry(delays ...time.Duration) Option { return Option{"retry_ms", slices.Clone(delays)} }

// WithoutWaitForRetries lets [Client.Work] return after [WithWait] even if the orders of its failed
// jobs are still in backoff. Use it to test a failing handler.
func WithoutWaitForRetries() Option { return Option{"wait_for_retries", false} }

// WithAttributes sets the attributes of the event with which [Client.Work] takes an order.
func WithAttributes(attributes Attributes) Option { return withAttributes(attributes) }

// Work works on a queue: it takes the oldest order in state by sending it event, calls handler, and
// sends the event for the result. It accepts [WithDone], [WithFailed], [WithHeartbeat],
// [WithConcurrency], [WithRetry], [WithMatch], [WithAttributes] and [WithActor]. With [WithWait], it
// returns nil after that time without jobs, once it has no retry to wait for.
//
// A job may run twice, for example after a crash, so give each call of another service an
// idempotency key. A failed order is retried with backoff, and does not block other orders. If jobs
// keep failing, a circuit breaker slows the worker down until one succeeds.
//
// When ctx ends, Work starts no further take, finishes its jobs undisturbed, and returns the error of
// ctx. It outlasts outages, a replaced token and a restore. Any other error is a mistake: a refused
// take, an event that the machine does not have, a missing right (it needs read and write), the
// wrong cluster, or an outage that outlasts [WithWait]. After [Client.Close], it returns [ErrClosed]
// without waiting for its handlers.
func (c *Client) Work(ctx context.Context, machine, state, event string, handler JobHandler, options ...Option) error {
	w := &queueWorker{client: c, handler: handler, machine: machine, wait: forever, idleSince: time.Now()}
	w.log = c.cluster.config.Logger.With("machine", machine, "state", state)
	w.freed, w.retries = make(chan struct{}, 1), pendingRetries{}
	w.takeParams = params{{"machine", machine}, {"state", state}, {"event", event}}
	if e := w.configure(newParams(options)); e != nil {
		return e
	}
	stopping, stop := context.WithCancel(ctx)
	defer context.AfterFunc(c.cluster.ctx, stop)()
	err := w.run(stopping)
	stop()
	w.slots.Wait()
	switch {
	case ctx.Err() != nil && !w.hasAbandonedJob.Load():
		return ctx.Err()
	case c.closed.Load():
		return failure(ErrClosed, nil, "%s", errClosed.Message)
	}
	return err
}

// A queueWorker is one call of Work.
type queueWorker struct {
	client                  *Client
	handler                 JobHandler
	log                     *slog.Logger
	machine                 string
	takeParams              params
	done, failed, heartbeat string
	actor                   Option
	concurrency             int
	wait                    time.Duration
	schedule                []time.Duration
	awaitsRetries           bool

	tokenHasWorked, tokenIsRejected atomic.Bool
	hasAbandonedJob                 atomic.Bool // The client was closed during a job.
	slots                           sync.WaitGroup
	freed                           chan struct{} // Signals that a slot has become free.

	mu        sync.Mutex
	busy      int // The slots that have a job.
	breaker   breaker
	retries   pendingRetries
	idleSince time.Time
}

// A takeResult is the response to order.take.
type takeResult struct {
	Orders  []Order  `json:"orders"`
	Retries bool     `json:"retries"` // A failed order can return to the queue.
	States  []string `json:"states"`  // All names of the queue's state.
	epoch   int64
}

func (w *queueWorker) configure(options params) *Error {
	w.concurrency, w.schedule, w.awaitsRetries = 1, defaultSchedule, true
	for _, o := range options {
		ok := true
		switch o.key {
		case "done":
			w.done, ok = o.value.(string)
		case "failed":
			w.failed, ok = o.value.(string)
		case "heartbeat":
			w.heartbeat, ok = o.value.(string)
		case "concurrency":
			if w.concurrency, _ = o.value.(int); w.concurrency < 1 {
				return badRequest(o.key, "The concurrency must be at least 1.")
			}
		case "retry_ms":
			if w.schedule, ok = o.value.([]time.Duration); !isValidSchedule(w.schedule) {
				return badRequest(o.key, "WithRetry accepts at most %d delays, each from 0 to %v.", delaysMax, delayMost)
			}
		case "wait_for_retries":
			w.awaitsRetries, ok = o.value.(bool)
		case keyWait:
			w.wait, ok = o.value.(time.Duration)
		case "actor":
			w.actor, w.takeParams = o, append(w.takeParams, o)
		case "match", "attributes":
			w.takeParams = append(w.takeParams, o)
		default:
			ok = false
		}
		if !ok {
			return badRequest(o.key, "Work does not accept the option `%s`.", o.key)
		}
	}
	if w.handler == nil {
		return badRequest("handler", "The handler is nil.")
	}
	if w.failed == "" || w.failed == w.done {
		w.schedule = nil // An order that returns may be in a healthy cycle.
	}
	w.breaker.hasBackoff = len(w.schedule) > 0
	w.awaitsRetries = w.awaitsRetries && len(w.schedule) > 0 && w.wait != forever
	return nil
}

// run takes an order for each free slot, until ctx ends or the wait is over.
func (w *queueWorker) run(ctx context.Context) error {
	if err := w.checkEvents(ctx); err != nil {
		return err
	}
	if err := w.awaitEpoch(ctx); err != nil {
		return err
	}
	for ctx.Err() == nil {
		plan := w.planTake()
		if plan.pause > 0 {
			select {
			case <-time.After(plan.pause):
			case <-w.freed:
			case <-ctx.Done():
			}
			continue
		}
		switch count, err := w.take(ctx, plan); {
		case isScanning(err):
			_ = sleep(ctx, retryLeast)
		case err != nil:
			return err
		case count == 0 && plan.isIdle && w.planTake().wait == 0:
			// The take must have begun idle, because a job that ends meanwhile may return its order.
			return nil
		}
	}
	return ctx.Err()
}

// A takePlan describes the worker's next take.
type takePlan struct {
	pause   time.Duration // If positive, the take must wait for the breaker or for a free slot.
	wait    time.Duration // For an order.
	limit   int
	isIdle  bool // No job or retry is pending.
	isTrial bool // The breaker is open.
}

func (w *queueWorker) planTake() takePlan {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.busy == w.concurrency {
		return takePlan{pause: forever}
	}
	plan := takePlan{wait: max(w.wait, busyTakeWait), limit: min(w.concurrency-w.busy, takeOrdersMax)}
	if w.busy == 0 && len(w.retries) == 0 {
		plan.isIdle, plan.wait = true, max(w.wait-time.Since(w.idleSince), 0)
	}
	if w.breaker.isOpen() {
		plan.isTrial, plan.limit, plan.pause = true, 1, time.Until(w.breaker.nextStart())
	}
	return plan
}

// take sends one take, and returns the number of jobs that it has started.
func (w *queueWorker) take(ctx context.Context, plan takePlan) (count int, err error) {
	sentAt := time.Now()
	p := newParams(w.takeParams, WithLimit(plan.limit), WithWait(min(plan.wait, takeWait)),
		WithFailed(w.failed), WithRetry(w.schedule...))
	var taken takeResult
	// The shutdown does not cancel the take, because the cluster may already have taken an order.
	if taken.epoch, err = w.request(ctx, context.WithoutCancel(ctx), "order.take", p, &taken); err != nil {
		return 0, err
	}
	count = len(taken.Orders)
	w.mu.Lock()
	w.retries.recordTake(taken.Orders, sentAt)
	if count > 0 {
		w.breaker.recordStart(plan.isTrial)
	}
	w.busy += count
	w.mu.Unlock()
	w.slots.Add(count)
	for _, order := range taken.Orders {
		go w.runSlot(order, newJobLease(ctx, w, order, taken), taken.Retries)
	}
	return count, nil
}

// runSlot runs a job, reports its outcome to the breaker, and frees its slot.
func (w *queueWorker) runSlot(order Order, l *jobLease, isRetried bool) {
	defer w.slots.Done()
	err := w.runJob(&Job{Order: order, Attempt: l.jobAttempt, lease: l})
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case l.isLost.Load(): // Neither a success nor a failure.
	case err == nil:
		w.breaker.recordSuccess()
	case w.breaker.recordFailure(l.jobAttempt, isRetried):
		w.log.Warn("quorder: jobs keep failing, so the worker slows down until one succeeds")
	}
	w.busy, w.idleSince = w.busy-1, time.Now()
	notify(w.freed)
}

// recordRelease notes a job's own event that has moved its order to another state.
func (w *queueWorker) recordRelease(l *jobLease, event, to string) {
	if w.awaitsRetries && event == w.failed && slices.Contains(l.queueStates, to) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.retries.add(l.id, w.schedule[min(l.jobAttempt, len(w.schedule))-1])
	}
}

// checkEvents rejects an event that no version of the machine has. It also proves the right to read.
func (w *queueWorker) checkEvents(ctx context.Context) error {
	unknown := newParams([]Option{WithDone(w.done), WithFailed(w.failed), WithHeartbeat(w.heartbeat)})
	consult := func(version int) error {
		var m Machine
		p := newParams(nil, Option{"machine", w.machine}, unlessEmpty("version", version))
		_, err := w.request(ctx, ctx, "machine.get", p, &m)
		unknown = slices.DeleteFunc(unknown, func(o Option) bool { return slices.Contains(m.Events, asString(o.value)) })
		return err
	}
	if err := consult(0); err != nil || len(unknown) == 0 {
		return err
	}
	var list struct {
		Machines []MachineVersions `json:"machines"`
	}
	if _, err := w.request(ctx, ctx, "machine.list", nil, &list); err != nil {
		return err
	}
	for _, m := range slices.DeleteFunc(list.Machines, func(m MachineVersions) bool { return m.Name != w.machine }) {
		for _, stored := range slices.Backward(m.Versions) {
			if err := consult(stored.Version); err != nil || len(unknown) == 0 {
				return err
			}
		}
	}
	o := unknown[0]
	return badRequest(o.key, "The machine `%s` has no event `%s`; correct the option for `%s`.", w.machine, o.value, o.key)
}

// awaitEpoch waits until the client knows the cluster's epoch. Until its first log entry, a restored
// cluster reports 0, and a new one 1. A job that was taken after such a hello would lose its lease at
// the next one. The cluster has now answered a read, so the leader's hello is final. It may still be
// 1, in a cluster that an old release has created.
func (w *queueWorker) awaitEpoch(ctx context.Context) error {
	cl := w.client.cluster
	cl.calls.Add(1) // The connections repeat hello often only while a call is in progress.
	defer cl.calls.Add(-1)
	for cl.highestEpoch() <= 1 {
		var h hello
		_, err := w.request(ctx, ctx, "hello", params{{"protocol", 1}, {"client", cl.config.Name}}, &h)
		if err != nil || h.Epoch != 0 && h.Epoch <= cl.highestEpoch() {
			return err
		}
		if err := sleep(ctx, tick); err != nil {
			return err
		}
	}
	return nil
}

// request repeats a call during an outage, and returns the epoch of the node that has answered. It
// gives up when stopping ends, or after the wait if no slot is busy. Only ctx interrupts a call.
func (w *queueWorker) request(stopping, ctx context.Context, method string, p params, result any) (epoch int64, err error) {
	begin := time.Now()
	isOver := func() bool {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.busy == 0 && time.Since(begin) >= w.wait
	}
	err = w.outlast(stopping, isOver, func() error {
		k, e := newCall(method, newParams(p, inLoop), result)
		if e != nil {
			return e
		}
		k.to = toLeader
		limited, cancel := context.WithTimeout(ctx, min(takeTimeout, k.wait+w.client.cluster.config.Timeout))
		defer cancel()
		err := w.client.do(limited, &k)
		epoch = k.answeredEpoch
		return err
	})
	return epoch, err
}

// outlast repeats attempt during an outage, until ctx ends or isOver reports true.
func (w *queueWorker) outlast(ctx context.Context, isOver func() bool, attempt func() error) error {
	var last error
	for attempts := 0; ; attempts++ {
		err := attempt()
		if err == nil {
			w.tokenHasWorked.Store(true)
			w.tokenIsRejected.Store(false)
		}
		if !w.isOutage(err) {
			return err
		}
		if errors.Is(err, ErrUnauthorized) && !w.tokenIsRejected.Swap(true) {
			w.log.Warn("quorder: the worker waits for a valid token", "error", err)
		}
		if !errors.Is(last, ErrUnknownOutcome) { // Only an answer of the cluster resolves a doubt.
			last = err
		}
		if isOver() || sleep(ctx, backoff(attempts, retryLeast, retryMost)) != nil || ctx.Err() != nil {
			return last
		}
	}
}

// isOutage reports whether a repeat may succeed. A token that has worked may be replaced at any
// moment, so its rejection counts as an outage.
func (w *queueWorker) isOutage(err error) bool {
	if errors.Is(err, ErrUnauthorized) {
		return w.tokenHasWorked.Load()
	}
	return isOutage(err) && !isScanning(err) || errors.Is(err, ErrInternal) || errors.Is(err, ErrCanceled)
}

// notify signals a channel with a buffer of one, unless a signal is already pending.
func notify(signal chan<- struct{}) {
	select {
	case signal <- struct{}{}:
	default:
	}
}
