package quorder

import (
	"maps"
	"slices"
	"time"
)

const (
	// The protocol's limits for a retry schedule.
	delaysMax = 20
	delayMost = 7 * 24 * time.Hour

	dueMargin         = 100 * time.Millisecond // Added to a delay, because the leader uses another clock.
	pendingRetriesMax = 10000                  // Further orders share one entry.
)

var defaultSchedule = []time.Duration{time.Second, 10 * time.Second, time.Minute, 10 * time.Minute}

func isValidSchedule(delays []time.Duration) bool {
	return len(delays) == 0 || len(delays) <= delaysMax && slices.Min(delays) >= 0 && slices.Max(delays) <= delayMost
}

// pendingRetries maps the orders that a worker has returned to its queue to the end of their backoff.
// The leader applies the backoff; the worker tracks it only to decide when Work may return.
type pendingRetries map[string]time.Time

func (p pendingRetries) add(id string, delay time.Duration) {
	if len(p) >= pendingRetriesMax {
		id = ""
	}
	p[id] = later(p[id], time.Now().Add(delay+dueMargin))
}

func (p pendingRetries) recordTake(orders []Order, sentAt time.Time) {
	for _, order := range orders {
		delete(p, order.ID)
	}
	if len(orders) == 0 { // The orders that were due have left the queue, or are no longer eligible.
		maps.DeleteFunc(p, func(_ string, due time.Time) bool { return !due.After(sentAt) })
	}
}
