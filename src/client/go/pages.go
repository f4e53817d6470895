package quorder

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"quorder.example/quorder/internal/codec"
)

const (
	feedLimit = 1000 // Events in one page.
	// A node waits this long for events. Then the client may ask another node.
	pollWait = 5 * time.Second
	// The time between two requests for a page whose index is being built.
	indexPause = 100 * time.Millisecond
)

// page has the keys of several results.
type page struct {
	Orders  []Order `json:"orders"`
	Events  []Event `json:"events"`
	More    bool    `json:"more"`
	NextSeq int64   `json:"next_seq"`
	Epoch   int64   `json:"epoch"`
}

// paginate iterates over the items of all pages. next reads one page, and changes the parameters so
// that they request the following one. The items of a page precede its error.
func paginate[T any](first params, next func(*params) (items []T, more bool, err error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for p := slices.Clone(first); ; {
			items, more, err := next(&p)
			for _, item := range items {
				if !yield(item, nil) {
					return
				}
			}
			if err != nil {
				var zero T
				yield(zero, err)
			}
			if err != nil || !more {
				return
			}
		}
	}
}

func isIncomplete(result map[string]codec.Raw) bool {
	complete, err := convert[bool](result["complete"])
	return err == nil && !complete
}

// indexDeadline returns the end of a wait for an index. The deadline of ctx covers the whole loop,
// so half of its time is left for the pages.
func (c *Client) indexDeadline(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return time.Now().Add(time.Until(deadline) / 2)
	}
	return time.Now().Add(c.cluster.config.Timeout)
}

// list iterates over a result that continues at a cursor, and that has its items under key.
func list[T any](ctx context.Context, c *Client, method, key string, first params) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		complete := true
		paginate(first, func(p *params) ([]T, bool, error) {
			waits, deadline := complete && method == "order.list", c.indexDeadline(ctx)
			result, err := fetch[map[string]codec.Raw](ctx, c, method, *p)
			for waits && err == nil && isIncomplete(result) && time.Until(deadline) > indexPause {
				_ = sleep(ctx, indexPause) // If ctx ends, the next request reports it.
				result, err = fetch[map[string]codec.Raw](ctx, c, method, *p)
			}
			if err != nil {
				return nil, false, err
			}
			var items []T
			if err := codec.Unmarshal(result[key], &items); err != nil {
				return nil, false, failure(ErrProtocol, err, "A node has returned an invalid page: %v.", err)
			}
			if isIncomplete(result) {
				complete = false
			}
			if cursor := result["cursor"]; cursor != nil {
				p.set("cursor", cursor)
				return items, true, nil
			}
			if !complete {
				return items, false, ErrIncomplete
			}
			return items, false, nil
		})(yield)
	}
}

// Feed iterates over the events of the cluster, without gaps or repeats, and waits for new ones
// until ctx ends. It accepts [WithMachines], [WithStates], [WithIDs], [WithShards] and
// [WithResources].
//
// By default it starts with the first event after a node has answered the loop. To resume after a
// restart, store event.Seq+1 and event.Epoch with the results, and pass them to [WithFromSeq] and
// [WithEpoch]. If the cluster no longer has that position, the error is [ErrPositionLost].
//
// Feed outlasts outages, even if it starts during one. [Config.Logger] reports them.
func (c *Client) Feed(ctx context.Context, options ...Option) iter.Seq2[Event, error] {
	first := newParams([]Option{WithLimit(feedLimit), inLoop}, options...)
	return func(yield func(Event, error) bool) {
		f := feed{client: c}
		paginate(first, func(p *params) ([]Event, bool, error) {
			events, err := f.read(ctx, p)
			return events, true, err
		})(yield)
	}
}

type feed struct {
	client  *Client
	begun   bool
	hasNews bool // The last page has advanced the position.
}

func (f *feed) read(ctx context.Context, p *params) ([]Event, error) {
	var result page
	k, e := newCall("feed.read", *p, &result)
	if e != nil {
		return nil, e
	}
	if k.to == toAny && !f.hasNews {
		k.to = toLeader // Another node may lag or be cut off.
	}
	if f.begun { // The first answer sets the position, so it must not be delayed.
		k.wait = pollWait
	}
	if err := f.client.do(ctx, &k); err != nil {
		isWrongEndpoint := !f.begun && errors.Is(err, ErrProtocol)
		if !isOutage(err) || isWrongEndpoint || ctx.Err() == context.DeadlineExceeded {
			return nil, err
		}
		_ = sleep(ctx, retryLeast) // If ctx ends, the next request reports it.
		return nil, nil
	}
	f.begun, f.hasNews = true, p.get("from_seq") != result.NextSeq
	p.set("from_seq", result.NextSeq)
	p.set("epoch", result.Epoch)
	return slices.DeleteFunc(result.Events, func(e Event) bool { return e.Kind != "order" }), nil
}
