package quorder

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func deliveries(orders string) (events []*Delivery) {
	for i, id := range orders {
		events = append(events, &Delivery{Seq: int64(i), ID: string(id)})
	}
	return events
}

func TestOnlyEventsBeforeAnUnfinishedOneAreReported(t *testing.T) {
	finished := dispatch(context.Background(), deliveries("abcb"), 4, func(_ context.Context, d *Delivery) {
		if d.Seq == 3 {
			t.Error("an event has overtaken an unfinished one of its order")
		}
		d.finished = d.ID != "b"
	})
	if len(finished) != 1 {
		t.Fatalf("%d events are reported", len(finished))
	}
}

func TestErrorsAreCutAtACharacter(t *testing.T) {
	got := describe(errors.New("\a-" + strings.Repeat("ä", errorBytes)))
	if len(got) != errorBytes-1 || !utf8.ValidString(got) {
		t.Fatalf("got %q", got)
	}
}

func TestVerdicts(t *testing.T) {
	answer := func(number int, code Code, applied any) *nodeError {
		return &nodeError{&Error{Code: code, Details: map[string]any{"applied": applied}}, number}
	}
	refusal, expired := answer(202, ErrInvalidTransition, false), history{doubt: true, deduplicated: true}
	for name, c := range map[string]struct {
		answer *nodeError
		past   history
		want   verdict
	}{
		"first refusal":      {refusal, history{}, final},
		"live copy":          {refusal, history{doubt: true, live: true, deduplicated: true}, againLate},
		"expired copy":       {refusal, expired, final},
		"no request id":      {refusal, history{doubt: true}, unknown},
		"lost right":         {answer(103, ErrForbidden, false), expired, unknown},
		"new temporary code": {answer(499, "new", false), history{}, again},
		"harmless fault":     {answer(500, ErrInternal, false), history{}, final},
		"doubtful fault":     {answer(500, ErrInternal, nil), history{}, again},
	} {
		if got := judge(c.answer, c.past); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestLateCopiesWithoutRoomApplyToEveryID(t *testing.T) {
	var late lateCopies
	ids, until := make([]scopedID, lateMax+1), time.Now().Add(time.Hour)
	for i := range ids {
		ids[i] = scopedID{"o", newRequestID()}
	}
	late.add(ids, until)
	if len(late.until) != lateMax || !late.liveUntil(ids[lateMax:]).Equal(until) {
		t.Fatalf("%d ids, and the last one is not covered", len(late.until))
	}
}

// FillLimit makes the client count as many calls as it allows.
func (c *Client) FillLimit() { c.cluster.calls.Add(callsMax) }

func TestCallsAreLimited(t *testing.T) {
	c := &Client{cluster: &cluster{}}
	c.FillLimit()
	if _, err := c.Get(context.Background(), "a"); !errors.Is(err, ErrLocalOverloaded) {
		t.Fatal(err)
	}
}

func TestOnlyTrialsDoubleTheBreakersInterval(t *testing.T) {
	var b breaker
	for range 50 {
		b.recordFailure(1, false)
		b.recordStart(false)
	}
	for _, seconds := range []float64{1, 2, 4, 8, 16, 32, 60, 60} {
		if b.interval.Seconds() != seconds {
			t.Fatalf("got %v, want %v s", b.interval, seconds)
		}
		b.recordStart(true)
		b.recordFailure(1, false)
	}
}
