package quorder

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"
)

// A JobHandler does one job of [Client.Work], and returns the attributes for the event of
// [WithDone], or nil. If it returns an error, panics or calls runtime.Goexit, the job has failed.
//
// ctx has the values of the context of Work, but a shutdown does not end it. It ends when the job
// has lost its lease.
type JobHandler func(ctx context.Context, job *Job) (Attributes, error)

// A Job is the work on one order. It holds a lease, which is the order's stay in the state that the
// take has entered. Its methods are safe for concurrent use.
type Job struct {
	Order Order // As the take returned it.
	// Attempt is 1, plus the order's consecutive failures and timeouts in this queue. It is a lower
	// bound.
	Attempt int

	lease *jobLease
}

// Lost reports whether the worker has noticed that the lease is lost. The job can then no longer
// change the order.
func (j *Job) Lost() bool { return j.lease != nil && j.lease.isLost.Load() }

// Send is like [Client.Send] for the job's order, but returns [ErrVersionConflict] if the lease has
// ended. It repeats the event during an outage, until ctx ends. If the event leaves the state, the
// worker sends no further event.
func (j *Job) Send(ctx context.Context, event string, attributes Attributes, options ...Option) (Receipt, error) {
	return j.lease.send(ctx, byJob, event, attributes, options...)
}

type jobResult struct {
	attributes Attributes
	err        error
}

// runJob calls the handler, keeps the lease meanwhile, and sends the event for the result. It returns
// the job's failure.
func (w *queueWorker) runJob(job *Job) error {
	l := job.lease
	defer l.release()
	ended := make(chan jobResult, 1)
	go w.callHandler(job, ended)
	for edited := l.edited; ; {
		select {
		case <-l.beat.C:
			w.sendHeartbeat(l)
		case <-edited:
			edited = nil
			w.giveBack(l)
		case result := <-ended:
			err := w.report(l, result)
			if edited != nil && l.has(stayEdited) {
				w.giveBack(l)
			}
			if job.Lost() && w.client.closed.Load() {
				w.hasAbandonedJob.Store(true)
			}
			return err
		case <-w.client.cluster.ctx.Done():
			w.hasAbandonedJob.Store(true)
			l.lose("the client was closed")
			return nil
		}
	}
}

func (w *queueWorker) callHandler(job *Job, ended chan<- jobResult) {
	l := job.lease
	result := jobResult{err: errGoexit} // Remains if the handler does not return.
	defer func() {
		// A panic becomes an error, so that one bad order cannot end every worker in turn.
		if value := recover(); value != nil {
			result.err = fmt.Errorf("panic: %v\n%s", value, debug.Stack())
		}
		now := time.Now()
		l.finishedAt.Store(&now)
		ended <- result
	}()
	result.attributes, result.err = w.handler(l.jobCtx, job)
}

// report sends the event for a handler's result, unless the lease has ended. It returns the job's failure.
func (w *queueWorker) report(l *jobLease, result jobResult) error {
	err := result.err
	if err == nil && w.done != "" {
		// If the lease has ended without a loss, the job itself has moved the order out of the state.
		if _, err = l.send(l.ctx, byJob, w.done, result.attributes); !l.has(stayHeld) {
			return nil
		}
	}
	if err == nil || l.isLost.Load() && (errors.Is(err, context.Canceled) || errors.Is(err, ErrVersionConflict)) {
		return err
	}
	l.log.Warn("quorder: a job has failed", "error", err)
	if w.failed != "" {
		_, refusal := l.send(l.ctx, byJob, w.failed, nil, WithReason(describe(err)))
		l.logRefusal(stayHeld, w.failed, refusal)
	}
	return err
}

func (w *queueWorker) sendHeartbeat(l *jobLease) {
	if w.heartbeat == "" || !l.has(stayHeld) {
		return
	}
	begin := time.Now()
	interval, hasDeadline := l.pace()
	if hasDeadline {
		_, err := l.send(l.ctx, byHeartbeat, w.heartbeat, nil)
		l.logRefusal(stayHeld, w.heartbeat, err)
	}
	l.beat.Reset(max(interval-time.Since(begin), heartbeatLeast))
}

// giveBack returns an edited order, so that the job runs again with the new values.
func (w *queueWorker) giveBack(l *jobLease) {
	if w.failed != "" {
		_, err := l.send(l.ctx, afterEdit, w.failed, nil, WithReason(editReason))
		l.logRefusal(stayEdited, w.failed, err)
	}
	l.release()
}
