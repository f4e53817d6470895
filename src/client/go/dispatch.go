package quorder

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// After this time, a worker begins no further events of a lease, and reports its results. This
	// limits the events that are delivered twice after a crash.
	batchTime  = time.Second
	errorBytes = 256 // The longest error that the cluster stores for a failed event.
)

// dispatch runs handle for the events of a lease: up to concurrency at once, and those of one order
// in sequence. It returns the events before the first unfinished one, because only these can be
// reported.
func dispatch(ctx context.Context, events []*Delivery, concurrency int, handle func(context.Context, *Delivery)) []*Delivery {
	begin := time.Now()
	started := make([]bool, len(events))
	running := map[string]bool{} // By order.
	failed := map[string]bool{}
	ended := make(chan *Delivery)
	reach := 0 // The index after the last event that was started.
	for {
		// Events before reach are started even after batchTime. Otherwise finished events after
		// them would be delivered again.
		limit := len(events)
		if reach > 0 && time.Since(begin) >= batchTime {
			limit = reach
		}
		for i := 0; i < limit && len(running) < concurrency && ctx.Err() == nil; i++ {
			d := events[i]
			if started[i] || running[d.ID] {
				continue
			}
			started[i], reach = true, max(reach, i+1)
			if failed[d.ID] {
				d.finished = true // The cluster delivers it again after the failed event.
				continue
			}
			running[d.ID] = true
			go func() {
				defer func() { ended <- d }()
				handle(ctx, d)
			}()
		}
		if len(running) == 0 {
			break
		}
		d := <-ended
		delete(running, d.ID)
		failed[d.ID] = d.err != nil || !d.finished
	}
	if i := slices.IndexFunc(events, func(d *Delivery) bool { return !d.finished }); i >= 0 {
		return events[:i]
	}
	return events
}

// doneParams returns the results for consumer.done, and the event of each operation. The events
// after a failed one of the same order are delivered again, so their operations are omitted.
func doneParams(finished []*Delivery) (p params, owners []*Delivery) {
	var failures []map[string]any
	var operations []Operation
	failed := map[string]bool{}
	for _, d := range finished {
		switch {
		case failed[d.ID]:
		case d.err != nil:
			failed[d.ID] = true
			failures = append(failures, map[string]any{"seq": d.Seq, "error": describe(d.err)})
		default:
			operations = append(operations, d.operations...)
			for range d.operations {
				owners = append(owners, d)
			}
		}
	}
	p.set("count", len(finished))
	if failures != nil {
		p.set("failed", failures)
	}
	if operations != nil {
		p = append(p, withOperations(operations))
	}
	return p, owners
}

// describe returns the message of an error as a string that the cluster accepts.
func describe(err error) string {
	message := strings.Map(func(r rune) rune {
		if r < ' ' && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, fmt.Sprint(err))
	if message == "" {
		return fmt.Sprintf("%T", err)
	}
	return strings.ToValidUTF8(message[:min(len(message), errorBytes)], "")
}
