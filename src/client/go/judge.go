package quorder

import (
	"math/rand/v2"
	"sync"
	"time"
)

// This file has the rules by which a call has its effect exactly once.
//
// A call is a request of the program. A copy is one transmission of it. A call sends one copy at a
// time, each with the same request id, and the cluster lets at most one of them have an effect.
//
// A copy is in doubt if its connection ended before the answer, or if the node answered that it
// does not know the effect. Until its timeout has passed, such a copy is live: a node may still
// execute it. A refusal describes only the copy that it answers, so it is not final while another
// copy is live. The call then waits until no copy is live, and sends a new one. A refusal of that
// copy is final: had an earlier copy been executed, the cluster would have returned its receipt.

// A verdict determines how a call continues. In a batch, the highest verdict applies.
type verdict int

const (
	final      verdict = iota // End the call with this answer.
	redirected                // Repeat it at the leader that the answer names.
	again                     // Repeat it after a pause.
	awaitToken                // Repeat it when the empty token file may have been written.
	againLate                 // Repeat it when no copy is live.
	unknown                   // End it with an unknown outcome.
)

// history is the knowledge about the earlier copies of a write. It is empty for a read.
type history struct {
	doubt bool // An earlier copy is in doubt.
	// An earlier copy was live when this one was sent. The time of the answer is irrelevant: the
	// cluster may have refused this copy first, and then have executed the earlier one.
	live         bool
	deduplicated bool // The cluster recognizes a repeat of this write.
}

// judge judges the answer to one copy. e is nil for a success.
func judge(e *nodeError, h history) verdict {
	switch {
	case e == nil:
		return final
	case e.leader() != "":
		return redirected
	case e.doubtful() || e.number >= firstTemporary && e.number < firstFault:
		return again
	case h.doubt && (!h.deduplicated || e.Code == ErrUnauthorized || e.Code == ErrForbidden):
		// The earlier copy's effect may have caused this refusal. Nodes check rights before the
		// request id, so a denial reveals nothing about that copy either.
		return unknown
	case h.live:
		return againLate
	}
	return final
}

// doubtful reports whether the copy that e answers is in doubt.
func (e *nodeError) doubtful() bool {
	return e != nil && (e.Code == codeUnknownOutcome || e.number >= firstTemporary && e.Details["applied"] == nil)
}

// leader returns the address to which e redirects the call, or "".
func (e *nodeError) leader() string {
	if e.Code != ErrNotLeader {
		return ""
	}
	address, _ := e.Details["leader"].(string)
	return address
}

// lateMargin extends the life of a copy, because clocks run at different speeds.
const lateMargin = 100 * time.Millisecond

// liveUntil returns when a copy that is in doubt from now on ceases to be live. Its timeout starts
// when a node reads it, which may have happened just now.
func liveUntil(copyTimeout time.Duration) time.Time {
	return time.Now().Add(copyTimeout + lateMargin)
}

// copyTimeout returns wanted, but at most 7/8 of the time that is left for the call, so that a
// node can still report "no effect" before the call ends.
func copyTimeout(wanted, left time.Duration) time.Duration {
	return max(time.Millisecond, min(wanted, left-left/8)).Truncate(time.Millisecond)
}

// backoff doubles least with each attempt, up to most. Jitter shortens the result by up to half.
func backoff(attempts int, least, most time.Duration) time.Duration {
	pause := min(most, least<<min(attempts, 16))
	return pause/2 + rand.N(pause/2)
}

// A scopedID is a request id with its order or consumer. In another scope, the same string is
// another id.
type scopedID struct{ scope, id string }

const lateMax = 1024 // The request ids in lateCopies.

// lateCopies remembers the request ids of calls that have ended while a copy was live. If the
// program repeats such a call, no refusal is final until that copy has expired.
type lateCopies struct {
	mu    sync.Mutex
	until map[scopedID]time.Time
	// The latest time of the ids for which there was no room. It applies to every id.
	dropped time.Time
}

func (l *lateCopies) add(ids []scopedID, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.until == nil {
		l.until = map[scopedID]time.Time{}
	}
	now := time.Now()
	for id, end := range l.until {
		if end.Before(now) {
			delete(l.until, id)
		}
	}
	for _, id := range ids {
		if old, known := l.until[id]; known || len(l.until) < lateMax {
			l.until[id] = later(old, until)
		} else {
			l.dropped = later(l.dropped, until)
		}
	}
}

func (l *lateCopies) liveUntil(ids []scopedID) (until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		until = later(until, later(l.until[id], l.dropped))
	}
	return until
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
