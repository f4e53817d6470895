package quorder

import "time"

// The failures without a success that open a breaker, and the resulting time between job starts.
const (
	retriedFailuresMax   = 100
	retriedInterval      = 200 * time.Millisecond
	terminalFailuresMax  = 2
	terminalInterval     = time.Second
	terminalIntervalMost = time.Minute
)

// A breaker is the circuit breaker that slows a queue worker down while all its jobs fail. A failure
// is terminal unless the cluster has reported that the order can return to its queue.
type breaker struct {
	hasBackoff                        bool
	retriedFailures, terminalFailures int
	interval                          time.Duration
	lastStart                         time.Time
}

func (b *breaker) isOpen() bool { return b.interval > 0 }

func (b *breaker) nextStart() time.Time { return b.lastStart.Add(b.interval) }

// recordStart notes a take that has returned orders. A trial is a take that was sent while the breaker
// was open. Only trials double the interval, so many jobs that fail together cause one short pause.
func (b *breaker) recordStart(isTrial bool) {
	b.lastStart = time.Now()
	if isTrial && b.terminalFailures >= terminalFailuresMax {
		b.interval = min(2*b.interval, terminalIntervalMost)
	}
}

func (b *breaker) recordSuccess() { b.retriedFailures, b.terminalFailures, b.interval = 0, 0, 0 }

// recordFailure reports whether this failure has opened the breaker.
func (b *breaker) recordFailure(attempt int, isRetried bool) bool {
	wasOpen := b.isOpen()
	if !isRetried {
		b.terminalFailures++
	} else if attempt == 1 || !b.hasBackoff { // Backoff already slows down known poison jobs.
		b.retriedFailures++
	}
	if b.terminalFailures >= terminalFailuresMax {
		b.interval = max(b.interval, terminalInterval)
	} else if b.retriedFailures >= retriedFailuresMax {
		b.interval = retriedInterval
	}
	return b.isOpen() && !wasOpen
}
