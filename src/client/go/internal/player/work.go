package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"quorder.example/quorder"
)

// A worker is one call of Work, whose handlers obey the test.
type worker struct {
	ctx       context.Context
	stop      context.CancelFunc
	failFirst int

	mu   sync.Mutex
	jobs []blockedJob
}

type blockedJob struct {
	*quorder.Job
	ctx context.Context
	end chan question
}

var workers sync.Map

func workerOf(name string) *worker {
	w := &worker{}
	w.ctx, w.stop = context.WithCancel(context.Background())
	known, _ := workers.LoadOrStore(name, w)
	return known.(*worker)
}

func (w *worker) started() []blockedJob {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.jobs
}

func (w *worker) ask(c *quorder.Client, q question) (any, error) {
	switch q["do"] {
	case "work":
		return object{}, w.work(c, q)
	case "jobs":
		jobs := []object{}
		for _, job := range w.started() {
			o := job.Order
			jobs = append(jobs, object{
				"id": o.ID, "state": o.State, "version": o.Version, "attributes": o.Attributes, "lost": job.Lost(),
				"attempt": job.Attempt,
			})
		}
		return object{"jobs": jobs}, nil
	case "job_send":
		job := w.started()[get[int](q, "job")]
		return job.Send(job.ctx, q.text("event"), q.attributes(), q.options()...)
	case "job_end":
		w.started()[get[int](q, "job")].end <- q
	case "stop":
		w.stop()
	}
	return object{}, nil
}

func (w *worker) work(c *quorder.Client, q question) error {
	options := append(q.options(), quorder.WithAttributes(q.attributes()), quorder.WithDone(q.text("done")),
		quorder.WithFailed(q.text("failed")), quorder.WithHeartbeat(q.text("heartbeat")))
	if q["concurrency"] != nil {
		options = append(options, quorder.WithConcurrency(get[int](q, "concurrency")))
	}
	if q["retry_ms"] != nil {
		options = append(options, quorder.WithRetry(get[[]time.Duration](q, "retry_ms")...))
	}
	if q["wait_for_retries"] == false {
		options = append(options, quorder.WithoutWaitForRetries())
	}
	w.failFirst = get[int](q, "fail_first")
	err := c.Work(w.ctx, q.text("machine"), q.text("state"), q.text("event"), w.block, options...)
	if err == context.Canceled {
		return nil
	}
	return err
}

func (w *worker) block(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {
	end := make(chan question, 1)
	w.mu.Lock()
	w.jobs = append(w.jobs, blockedJob{job, ctx, end})
	if len(w.jobs) <= w.failFirst {
		end <- question{"error": "fail_first"}
	}
	w.mu.Unlock()
	q := <-end
	if q["error"] != nil {
		return nil, errors.New(q.text("error"))
	}
	return q.attributes(), nil
}
