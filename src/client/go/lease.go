package quorder

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	heartbeatLeast = 100 * time.Millisecond // The shortest time between two heartbeats of a job.
	// If the read at an order's deadline takes longer, a running job loses its lease.
	leaseCheck = 3 * time.Second
	// The time between two reads of an order whose timeout is overdue.
	overdueLeast = 100 * time.Millisecond
	overdueMost  = time.Second

	editReason = "the order was edited during the job"
)

// A stay is the worker's knowledge about an order's stay in the state that the take has entered.
type stay int

const (
	stayHeld   stay = iota
	stayEdited      // The job has lost the lease, but the worker can still return the order.
	stayOver
)

// A purpose is the reason why the worker sends an event.
type purpose int

const (
	byJob purpose = iota + 1
	byHeartbeat
	afterEdit
)

// A jobLease ensures that a job changes its order only during the stay that the take has begun.
//
// Each event expects the last version that is known to belong to this stay, so it can never reach
// the order of another worker. After a conflict, the history shows whether the stay continues. A
// restore reuses versions, so all requests go only to nodes of the take's epoch.
type jobLease struct {
	worker *queueWorker
	log    *slog.Logger
	id     string
	epoch  int64
	// The time of the take, on the cluster's clock and on the local one.
	takenAt, receivedAt time.Time
	jobAttempt          int
	queueStates         []string                  // All names of the queue's state.
	finishedAt          atomic.Pointer[time.Time] // Nil while the handler runs.

	ctx, jobCtx context.Context // Of the requests, and of the handler.
	end         context.CancelFunc
	endJob      context.CancelCauseFunc
	isLost      atomic.Bool
	turn        chan struct{} // Full while an event is sent, because the next one needs its version.
	stale       chan struct{} // Full if the deadline may have changed.
	edited      chan struct{} // Closed at the step to stayEdited.
	beat        *time.Timer   // Fires when a heartbeat is due.

	mu          sync.Mutex
	stay        stay
	version     int64 // The last one that is known to belong to the stay.
	state       string
	pending     map[string]purpose // Own events without a final answer, by request id.
	interval    time.Duration      // Between two heartbeats; 0 until the order has had a deadline.
	hasDeadline bool
}

func newJobLease(ctx context.Context, w *queueWorker, order Order, taken takeResult) *jobLease {
	l := &jobLease{
		worker: w, log: w.log.With("order", order.ID), id: order.ID, epoch: taken.epoch,
		jobAttempt: int(max(order.Attempt, 1)), queueStates: taken.States,
		takenAt: order.UpdatedAt, receivedAt: time.Now(), version: order.Version, state: order.State,
		turn: make(chan struct{}, 1), stale: make(chan struct{}, 1), edited: make(chan struct{}),
		beat: time.NewTimer(forever), pending: map[string]purpose{},
	}
	l.ctx, l.end = context.WithCancel(context.WithoutCancel(ctx))
	l.jobCtx, l.endJob = context.WithCancelCause(context.WithoutCancel(ctx))
	go l.watch(ctx, l.noteDeadline(order.Deadline))
	return l
}

func (l *jobLease) has(s stay) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stay == s
}

// release ends the lease without a loss.
func (l *jobLease) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stay = stayOver
	l.beat.Stop()
	l.end()
	l.endJob(nil)
}

func (l *jobLease) lose(why string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.loseLocked(stayOver, why)
}

func (l *jobLease) loseLocked(next stay, why string) {
	if l.stay == stayHeld {
		l.log.Warn("quorder: a job has lost its lease", "reason", why)
		l.isLost.Store(true)
		l.endJob(l.conflictLocked("is lost: " + why))
	}
	if l.stay >= next {
		return
	}
	if l.stay = next; next == stayEdited {
		close(l.edited)
	} else {
		l.end()
	}
}

func (l *jobLease) conflictLocked(what string) error {
	e := failure(ErrVersionConflict, nil, "The lease of order `%s` %s.", l.id, what)
	e.Outcome, e.State, e.Version = ErrRefused, l.state, l.version
	e.Details = map[string]any{"state": l.state, "version": l.version}
	return e
}

// logRefusal logs the error of the worker's own event, unless it only shows that the stay has changed.
func (l *jobLease) logRefusal(s stay, event string, err error) {
	if err != nil && l.has(s) {
		l.log.Warn("quorder: an event was refused", "event", event, "error", err)
	}
}

// fence returns the version that the next event must expect, or an error if none may be sent.
func (l *jobLease) fence(why purpose) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stay == stayHeld || l.stay == stayEdited && why == afterEdit {
		return l.version, nil
	}
	return 0, l.conflictLocked("has ended")
}

// send sends an event when the previous one has its answer.
func (l *jobLease) send(ctx context.Context, why purpose, event string, attributes Attributes, options ...Option) (receipt Receipt, err error) {
	if _, err := l.fence(why); err != nil {
		return Receipt{}, err
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
		receipt, err = l.transition(ctx, why, sendParams(l.id, event, attributes, append([]Option{l.worker.actor}, options...)))
	case <-ctx.Done():
		err = failure(ErrCanceled, ctx.Err(), "%s", errCanceled.Message)
	}
	if _, conflict := l.fence(why); err != nil && conflict != nil {
		return Receipt{}, conflict
	}
	return receipt, err
}

// transition sends an event, and repeats it with a newer version if others have sent harmless events.
func (l *jobLease) transition(ctx context.Context, why purpose, p params) (Receipt, error) {
	id := asString(p.requestID())
	expected, hasExpectation := p.get("expect_version").(int64)
	for {
		version, err := l.fence(why)
		if err != nil {
			return Receipt{}, err
		}
		var receipt Receipt
		if expected > version { // The order might reach that version in the stay of another worker.
			l.mu.Lock()
			err = l.conflictLocked(fmt.Sprint("has not reached version ", expected))
			l.mu.Unlock()
		} else {
			receipt, err = l.attempt(ctx, why, id, newParams([]Option{WithExpectVersion(version)}, p...))
		}
		if errors.Is(err, ErrRequestIDReused) {
			return l.replay(ctx, id, p, err)
		}
		if !errors.Is(err, ErrVersionConflict) && !errors.Is(err, ErrNotFound) {
			return receipt, err
		}
		if _, err := l.refresh(ctx); err != nil {
			return Receipt{}, err
		}
		if newer, _ := l.fence(why); newer == version || hasExpectation && expected <= version {
			return Receipt{}, err // The refusal has another cause than the lease.
		}
	}
}

func (l *jobLease) attempt(ctx context.Context, why purpose, id string, p params) (receipt Receipt, err error) {
	l.mu.Lock()
	l.pending[id] = why
	l.mu.Unlock()
	err = l.request(ctx, "order.transition", p, &receipt)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil || errors.Is(err, ErrRefused) {
		delete(l.pending, id)
	}
	// The history may already have shown this event, or it may be the repeat of an old one.
	if err == nil && receipt.Version > l.version {
		l.advanceLocked(why, receipt.Version, receipt.Event, receipt.From, receipt.To)
	}
	return receipt, err
}

// advanceLocked applies the order's next event. why is 0 for an event of others.
func (l *jobLease) advanceLocked(why purpose, version int64, event, from, to string) {
	l.version, l.state = version, to
	switch {
	case from == to:
		notify(l.stale)
	case why == byJob || why == afterEdit:
		l.stay = stayOver // The requests continue, because this event may still need its receipt.
		l.worker.recordRelease(l, event, to)
	default:
		l.loseLocked(stayOver, fmt.Sprintf("`%s` has moved the order to %s", event, to))
	}
}

// replay repeats an event whose request id the order already has, for example from an earlier run of
// the job. The cluster recognizes the repeat only if it expects the same version as the first request.
func (l *jobLease) replay(ctx context.Context, id string, p params, refusal error) (receipt Receipt, err error) {
	events, err := l.history(ctx, 1)
	if err != nil {
		return receipt, err
	}
	for _, e := range events {
		if e.RequestID == id {
			err = l.request(ctx, "order.transition", newParams([]Option{WithExpectVersion(e.Version - 1)}, p...), &receipt)
			return receipt, err
		}
	}
	return receipt, refusal
}

// request calls a method for the order. It repeats the call during an outage, until ctx or the lease ends.
func (l *jobLease) request(ctx context.Context, method string, p params, result any) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	client := l.worker.client
	isRestored := func() bool { return client.cluster.highestEpoch() != l.epoch }
	err := l.worker.outlast(ctx, isRestored, func() error {
		k, e := newCall(method, newParams(p, Option{"id", l.id}, inLoop), result)
		if e != nil {
			return e
		}
		k.epoch = l.epoch
		return client.do(ctx, &k)
	})
	switch {
	case err != nil && isRestored():
		l.lose("the cluster has been restored")
	case errors.Is(err, ErrClosed) || errors.Is(err, ErrWrongCluster):
		l.lose(err.Error())
	}
	return err
}

func (l *jobLease) history(ctx context.Context, from int64) (events []Event, err error) {
	for {
		var result page
		if err := l.request(ctx, "order.history", params{WithFromVersion(from)}, &result); err != nil {
			return nil, err
		}
		if events = append(events, result.Events...); !result.More || len(result.Events) == 0 {
			return events, nil
		}
		from = events[len(events)-1].Version + 1
	}
}

// refresh reads the order and its new events, to learn whether the stay continues.
func (l *jobLease) refresh(ctx context.Context) (order Order, err error) {
	known, err := l.fence(afterEdit)
	if err == nil {
		err = l.request(ctx, "order.get", nil, &order)
	}
	var events []Event
	if err == nil && order.Version > known {
		events, err = l.history(ctx, known+1)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		if ctx.Err() == nil {
			l.loseLocked(stayOver, "the order cannot be read: "+err.Error())
		}
		return order, err
	}
	isEdited := false
	for _, e := range events {
		// A receipt or another read may have been faster.
		if e.Version == l.version+1 && l.stay != stayOver {
			why := l.pending[e.RequestID]
			l.advanceLocked(why, e.Version, e.Name, e.From, e.To)
			isEdited = isEdited || why == 0 && len(e.Attributes) > 0 && !e.KeepsValues
		}
	}
	if order.Version < known || order.Version > l.version {
		l.loseLocked(stayOver, "its history has a gap")
	} else if isEdited {
		l.loseLocked(stayEdited, editReason)
	}
	return order, nil
}

// watch reads the order at its deadline, and whenever that may have changed. due is the deadline on
// the local clock, or zero.
func (l *jobLease) watch(stopping context.Context, due time.Time) {
	for {
		pause := forever
		if left := time.Until(due); left > 0 {
			pause = left
		} else if !due.IsZero() {
			// A timeout is overdue for a moment before it fires, and for long if timeouts are paused.
			pause = min(max(-left, overdueLeast), overdueMost)
		}
		select {
		case <-time.After(pause):
		case <-l.stale:
		case <-l.ctx.Done():
			return
		}
		ctx, cancel := context.WithCancel(l.ctx)
		limit := time.AfterFunc(forever, cancel)
		if !due.IsZero() {
			limit.Reset(min(max(time.Until(due), 0), forever-leaseCheck) + leaseCheck)
		}
		order, err := l.refresh(ctx)
		limit.Stop()
		hasTimedOut := ctx.Err() != nil
		cancel()
		if err == nil {
			due = l.noteDeadline(order.Deadline)
		} else if !hasTimedOut || !l.keepsResult(stopping) {
			l.lose("its deadline has passed, and the cluster does not respond")
			return
		}
	}
}

// keepsResult reports whether the handler has finished, and its result may still wait for the cluster.
func (l *jobLease) keepsResult(stopping context.Context) bool {
	finishedAt := l.finishedAt.Load()
	return finishedAt != nil && stopping.Err() == nil && time.Since(*finishedAt) < l.worker.wait
}

// noteDeadline sets the pace of the heartbeat, and returns the deadline on the local clock, or zero.
func (l *jobLease) noteDeadline(deadline *Deadline) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hasDeadline = deadline != nil; deadline == nil {
		return time.Time{}
	}
	term := deadline.At.Sub(l.takenAt)
	interval := max(term/3, heartbeatLeast)
	if l.interval == 0 {
		l.interval = interval
		l.beat.Reset(interval)
	}
	l.interval = min(l.interval, interval)
	return l.receivedAt.Add(term)
}

func (l *jobLease) pace() (interval time.Duration, hasDeadline bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.interval, l.hasDeadline
}
