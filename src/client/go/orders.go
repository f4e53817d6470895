package quorder

import (
	"context"
	"errors"
	"iter"
	"maps"
	"time"

	"quorder.example/quorder/internal/codec"
)

const idsMax = 256 // In one order.get_many or resource.get.

func withAttributes(attributes Attributes) Option {
	if len(attributes) == 0 {
		return Option{}
	}
	return Option{"attributes", attributes}
}

func createParams(id, machine string, attributes Attributes, options []Option) params {
	return newParams(options, Option{"id", id}, Option{"machine", machine}, withAttributes(attributes))
}

func sendParams(id, event string, attributes Attributes, options []Option) params {
	return newParams(options, Option{"id", id}, Option{"event", event}, withAttributes(attributes))
}

// Create creates an order of a machine. It accepts [WithRequestID], [WithActor], [WithReason],
// [WithTrace], [WithFirstOf] and [WithMachineVersion].
func (c *Client) Create(ctx context.Context, id, machine string, attributes Attributes, options ...Option) (Receipt, error) {
	return fetch[Receipt](ctx, c, "order.create", createParams(id, machine, attributes, options))
}

// Send sends an event to an order. It accepts [WithRequestID], [WithActor], [WithReason],
// [WithTrace], [WithFirstOf], [WithExpectVersion] and [WithExpectState].
func (c *Client) Send(ctx context.Context, id, event string, attributes Attributes, options ...Option) (Receipt, error) {
	return fetch[Receipt](ctx, c, "order.transition", sendParams(id, event, attributes, options))
}

// Amend corrects an order manually, without an event of its machine. It accepts [WithState],
// [WithMachineVersion], [WithExpectVersion], [WithRequestID], [WithActor], [WithTrace] and
// [WithAccept].
func (c *Client) Amend(ctx context.Context, id, reason string, attributes Attributes, options ...Option) (Receipt, error) {
	p := newParams(options, Option{"id", id}, Option{"reason", reason}, withAttributes(attributes))
	if p.get("dry_run") != nil {
		return Receipt{}, badRequest("dry_run", "A dry run has no receipt; use PreviewAmend.")
	}
	return fetch[Receipt](ctx, c, "order.amend", p)
}

// PreviewAmend returns the order as it would be after [Client.Amend], and changes nothing.
func (c *Client) PreviewAmend(ctx context.Context, id, reason string, attributes Attributes, options ...Option) (Order, error) {
	p := newParams(options, Option{"id", id}, Option{"reason", reason}, withAttributes(attributes), WithDryRun())
	return fetch[Order](ctx, c, "order.amend", p)
}

// An Operation is a command in a batch, or the result of a consumer's handler. It has its own copy
// of the attributes, but shares the slices and maps in them.
type Operation struct{ params params }

// CreateOp returns the operation for [Client.Create].
func CreateOp(id, machine string, attributes Attributes, options ...Option) Operation {
	return Operation{append(createParams(id, machine, maps.Clone(attributes), options), Option{"op", "create"})}
}

// SendOp returns the operation for [Client.Send].
func SendOp(id, event string, attributes Attributes, options ...Option) Operation {
	return Operation{append(sendParams(id, event, maps.Clone(attributes), options), Option{"op", "transition"})}
}

func withOperations(operations []Operation) Option {
	list := make([]map[string]any, len(operations))
	for i, operation := range operations {
		list[i] = operation.params.asMap()
	}
	return Option{"operations", list}
}

// AtomicBatch executes all of 1 to 1,024 operations, or none. If one is refused, [Error.Index] is
// its position. It accepts [WithRequestID] and [WithTrace].
func (c *Client) AtomicBatch(ctx context.Context, operations []Operation, options ...Option) ([]Receipt, error) {
	batch, err := fetch[struct {
		Results []struct {
			Receipt Receipt `json:"receipt"`
		} `json:"results"`
	}](ctx, c, "order.batch", newParams(options, Option{"atomic", true}, withOperations(operations)))
	var receipts []Receipt
	for _, result := range batch.Results {
		receipts = append(receipts, result.Receipt)
	}
	return receipts, err
}

// A Result is the outcome of one operation of [Client.Batch].
type Result struct {
	Receipt Receipt // Valid if Err is nil.
	Err     error
}

// Batch executes 1 to 1,024 independent operations, each with its own request id, and returns the
// result of each. It accepts [WithTrace].
//
// If the outcome is unknown, Batch returns the error and any results that are known. To repeat it,
// give each operation its id from [Error.RequestIDs].
func (c *Client) Batch(ctx context.Context, operations []Operation, options ...Option) ([]Result, error) {
	k, e := newCall("order.batch", newParams(options, Option{"atomic", false}, withOperations(operations)), nil)
	if e != nil {
		return nil, e
	}
	err := c.do(ctx, &k)
	if err != nil && !errors.Is(err, ErrUnknownOutcome) {
		return nil, err
	}
	var results []Result
	for i, p := range k.parts {
		var result Result
		switch {
		case p.refusal == nil:
			result.Err = codec.Unmarshal(p.Receipt, &result.Receipt)
		case err != nil && k.doubt:
			result.Err = err
		default:
			p.refusal.RequestIDs = []string{k.ids[i].id}
			p.refusal.nameMissing(operations[i].params)
			result.Err = p.refusal.Error
		}
		results = append(results, result)
	}
	return results, err
}

// Take sends an event to the order that has been in a state for the longest time, and returns it as
// it is afterwards. No other caller gets the same order. The result is empty if there is none. It
// accepts [WithWait], [WithLimit], [WithMatch] and [WithActor].
//
// Take has no request id: if its answer is lost or ctx is canceled, an order may be taken without
// being returned. Give the event's target state a timeout that moves such orders back.
func (c *Client) Take(ctx context.Context, machine, state, event string, attributes Attributes, options ...Option) ([]Order, error) {
	p := newParams(options, Option{"machine", machine}, Option{"state", state}, Option{"event", event},
		withAttributes(attributes))
	taken, err := fetch[page](ctx, c, "order.take", p)
	return taken.Orders, err
}

// Get returns an order. It accepts [WithAsOf].
func (c *Client) Get(ctx context.Context, id string, options ...Option) (Order, error) {
	return fetch[Order](ctx, c, "order.get", newParams(options, Option{"id", id}))
}

// GetMany returns the order for each id, with nil for an order that does not exist.
func (c *Client) GetMany(ctx context.Context, ids []string, options ...Option) ([]*Order, error) {
	type found struct {
		Orders []*Order `json:"orders"`
	}
	return inChunks(ids, func(chunk []string) ([]*Order, error) {
		result, err := fetch[found](ctx, c, "order.get_many", newParams(options, Option{"ids", chunk}))
		return result.Orders, err
	})
}

// inChunks reads one item for each key. read may return fewer items than it has keys.
func inChunks[T any](keys []string, read func([]string) ([]T, error)) ([]T, error) {
	all := make([]T, 0, len(keys))
	for len(all) < len(keys) {
		items, err := read(keys[len(all):min(len(all)+idsMax, len(keys))])
		if err != nil {
			return nil, err
		}
		if len(items) == 0 {
			return nil, failure(ErrProtocol, nil, "A node has returned an empty page.")
		}
		all = append(all, items...)
	}
	return all, nil
}

// Count counts the orders of a machine in each state. It accepts [WithMatch].
func (c *Client) Count(ctx context.Context, machine string, options ...Option) (Counts, error) {
	return fetch[Counts](ctx, c, "order.count", newParams(options, Option{"machine", machine}))
}

// Orders iterates over the orders of a machine, sorted by the time at which they entered their
// state, or with [WithMatch] by their creation. It also accepts [WithStates], [WithEnteredAfter],
// [WithEnteredBefore] and [WithDescending]. [WithBy] sorts by an attribute instead, whose values
// [WithAtLeast], [WithBelow] and [WithPrefix] restrict.
//
// Like all iterators of this package, it requests pages as needed, and ends after an error. It waits
// for a new index for half of the time until the deadline of ctx, or else for [Config.Timeout].
// After that, it yields the orders that it finds, and ends with [ErrIncomplete].
func (c *Client) Orders(ctx context.Context, machine string, options ...Option) iter.Seq2[Order, error] {
	p := newParams(options, Option{"machine", machine})
	convertDurationBounds(p)
	return list[Order](ctx, c, "order.list", "orders", p)
}

// convertDurationBounds gives durations the unit of the attribute in `by`, which depends on its name.
func convertDurationBounds(p params) {
	by, _ := p.get("by").(string)
	for _, key := range []string{"at_least", "below"} {
		if d, ok := p.get(key).(time.Duration); ok {
			var bound int64
			_ = codec.ConvertAttribute(by, d, &bound) // Every duration fits.
			p.set(key, bound)
		}
	}
}

// History iterates over the events of an order. It accepts [WithFromVersion] and [WithDescending].
// If retention has removed some of them, [ErrHistoryIncomplete] follows the last one.
func (c *Client) History(ctx context.Context, id string, options ...Option) iter.Seq2[Event, error] {
	first := newParams(options, Option{"id", id})
	step := int64(1)
	if first.get("descending") == true {
		step = -1
	}
	return func(yield func(Event, error) bool) {
		complete, isFirstPage := true, true
		paginate(first, func(p *params) ([]Event, bool, error) {
			result, err := fetch[page](ctx, c, "order.history", *p)
			if err != nil {
				return nil, false, err
			}
			complete, isFirstPage = complete && !lacksEvents(*p, result, isFirstPage), false
			if result.More && len(result.Events) > 0 {
				p.set("from_version", result.Events[len(result.Events)-1].Version+step)
				return result.Events, true, nil
			}
			if !complete {
				err = ErrHistoryIncomplete
			}
			return result.Events, false, err
		})(yield)
	}
}

// lacksEvents reports whether retention, which removes the oldest events first, has cut a page of
// a history.
func lacksEvents(p params, result page, isFirstPage bool) bool {
	start, hasStart := p.get("from_version").(int64)
	events, descending := result.Events, p.get("descending") == true
	switch {
	case descending && len(events) == 0:
		return !hasStart || start > 0
	case descending:
		return !result.More && events[len(events)-1].Version > 1
	case len(events) == 0:
		return start <= 1 || !isFirstPage
	}
	return events[0].Version > max(start, 1)
}

// Refusals iterates over recently refused operations, newest first. It accepts [WithMachine],
// [WithOrder] and [WithCodes].
func (c *Client) Refusals(ctx context.Context, options ...Option) iter.Seq2[Refusal, error] {
	return list[Refusal](ctx, c, "order.refusals", "refusals", newParams(options))
}
