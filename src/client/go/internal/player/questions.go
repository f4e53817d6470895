package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"quorder.example/quorder"
)

type question object

func get[T any](q question, key string) T {
	value, _ := quorder.Attribute[T](quorder.Attributes(q), key)
	return value
}

func option[T any](with func(T) quorder.Option) func(question, string) quorder.Option {
	return func(q question, key string) quorder.Option { return with(get[T](q, key)) }
}

func listOption[T any](with func(...T) quorder.Option) func(question, string) quorder.Option {
	return func(q question, key string) quorder.Option { return with(get[[]T](q, key)...) }
}

// optionByKey has the keys that have the same meaning in every question.
var optionByKey = map[string]func(question, string) quorder.Option{
	"request_id":      option(quorder.WithRequestID),
	"actor":           option(quorder.WithActor),
	"reason":          option(quorder.WithReason),
	"trace":           option(quorder.WithTrace),
	"expect_version":  option(quorder.WithExpectVersion),
	"expect_state":    option(quorder.WithExpectState),
	"expect_capacity": option(quorder.WithExpectCapacity),
	"min_seq":         option(quorder.WithMinSeq),
	"match":           option(quorder.WithMatch),
	"entered_after":   option(quorder.WithEnteredAfter),
	"by":              option(quorder.WithBy),
	"at_least":        option(quorder.WithAtLeast[int64]),
	"below":           option(quorder.WithBelow[int64]),
	"prefix":          option(quorder.WithPrefix),
	"from_seq":        option(quorder.WithFromSeq),
	"from_version":    option(quorder.WithFromVersion),
	"epoch":           option(quorder.WithEpoch),
	"limit":           option(quorder.WithLimit),
	"wait_ms":         option(quorder.WithWait),
	"states":          listOption(quorder.WithStates),
	"machines":        listOption(quorder.WithMachines),
	"ids":             listOption(quorder.WithIDs),
	"codes":           listOption(quorder.WithCodes),
}

// options returns the options of a question. The further keys are passed as they are.
func (q question) options(further ...string) (options []quorder.Option) {
	for key, value := range q {
		if with := optionByKey[key]; with != nil {
			options = append(options, with(q, key))
		} else if slices.Contains(further, key) {
			options = append(options, quorder.WithParam(key, value))
		}
	}
	for attribute, candidates := range get[map[string][]any](q, "first_of") {
		options = append(options, quorder.WithFirstOf(attribute, candidates...))
	}
	if q["consistency"] == "local" {
		options = append(options, quorder.WithLocalRead())
	}
	if q["descending"] == true {
		options = append(options, quorder.WithDescending())
	}
	return options
}

func (q question) text(key string) string         { return get[string](q, key) }
func (q question) attributes() quorder.Attributes { return get[quorder.Attributes](q, "attributes") }

func ask(ctx context.Context, c *quorder.Client, q question) (any, error) {
	id, machine := q.text("id"), q.text("machine")
	switch q["do"] {
	case "create":
		return c.Create(ctx, id, machine, q.attributes(), q.options()...)
	case "send":
		return c.Send(ctx, id, q.text("event"), q.attributes(), q.options()...)
	case "amend":
		if q["dry_run"] == true {
			return c.PreviewAmend(ctx, id, q.text("reason"), q.attributes(), q.options("state")...)
		}
		return c.Amend(ctx, id, q.text("reason"), q.attributes(), q.options("state")...)
	case "batch":
		return batch(ctx, c, q)
	case "get":
		return c.Get(ctx, id, q.options()...)
	case "history":
		events, err := collect(c.History(ctx, id, q.options()...), -1, "actor", "reason", "request_id", "trace")
		return withComplete(object{"events": events}, err, quorder.ErrHistoryIncomplete)
	case "resource_history":
		changes, err := collect(c.ResourceHistory(ctx, q.text("kind"), q.text("name")), -1)
		return withComplete(object{"count": len(changes)}, err, quorder.ErrHistoryIncomplete)
	case "orders":
		orders, err := collect(c.Orders(ctx, machine, q.options("state")...), -1)
		return withComplete(object{"orders": orders}, err, quorder.ErrIncomplete)
	case "count":
		return c.Count(ctx, machine, q.options()...)
	case "take":
		orders, err := c.Take(ctx, machine, q.text("state"), q.text("event"), q.attributes(), q.options()...)
		return object{"orders": orders}, err
	case "refusals":
		refusals, err := collect(c.Refusals(ctx, q.options("machine", "id")...), -1, "actor", "request_id")
		return object{"refusals": refusals}, err
	case "put_resource":
		held, err := c.PutResource(ctx, q.text("kind"), q.text("name"), get[int64](q, "capacity"), q.options()...)
		return object{"capacity": q["capacity"], "held": held}, err
	case "get_resources":
		found, err := c.GetResources(ctx, q.text("kind"), get[[]string](q, "names"))
		resources := []object{}
		for _, resource := range found {
			resources = append(resources, withNulls(resource, "held_by"))
		}
		return object{"resources": resources}, err
	case "feed":
		events, err := collect(c.Feed(ctx, q.options()...), get[int](q, "count"))
		return object{"events": events}, err
	case "consume":
		return consume(ctx, c, q)
	case "work", "jobs", "job_send", "job_end", "stop":
		return workerOf(q.text("worker")).ask(c, q)
	}
	return nil, fmt.Errorf("unknown action %v", q["do"])
}

// withComplete replaces the error that ends a partial result with the key "complete".
func withComplete(answer object, err, partial error) (any, error) {
	answer["complete"] = err == nil
	if errors.Is(err, partial) {
		err = nil
	}
	return answer, err
}

// withNulls returns a record as a map, with null for the keys whose strings are empty.
func withNulls(record any, keys ...string) object {
	result := object{}
	for _, key := range keys {
		result[key] = nil
	}
	maps.Copy(result, outcome(record, nil))
	return result
}

// collect returns the first count items, or all if count is negative.
func collect[T any](items iter.Seq2[T, error], count int, nullable ...string) ([]object, error) {
	all := []object{}
	for item, err := range items {
		if err != nil {
			return all, err
		}
		if all = append(all, withNulls(item, nullable...)); len(all) == count {
			break
		}
	}
	return all, nil
}

func batch(ctx context.Context, c *quorder.Client, q question) (any, error) {
	var operations []quorder.Operation
	for _, o := range get[[]question](q, "operations") {
		if o["op"] == "create" {
			operations = append(operations, quorder.CreateOp(o.text("id"), o.text("machine"), o.attributes(), o.options()...))
		} else {
			operations = append(operations, quorder.SendOp(o.text("id"), o.text("event"), o.attributes(), o.options()...))
		}
	}
	var answers []object
	if q["atomic"] == true {
		receipts, err := c.AtomicBatch(ctx, operations, q.options()...)
		for _, receipt := range receipts {
			answers = append(answers, outcome(receipt, nil))
		}
		return object{"results": answers}, err
	}
	results, err := c.Batch(ctx, operations, q.options()...)
	for _, result := range results {
		answers = append(answers, outcome(result.Receipt, result.Err))
	}
	return object{"results": answers}, err
}

func consume(ctx context.Context, c *quorder.Client, q question) (any, error) {
	file := must(os.OpenFile(q.text("file"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644))
	defer file.Close()
	var mu sync.Mutex
	seqs := []int64{}
	err := c.Consume(ctx, q.text("name"), func(_ context.Context, d *quorder.Delivery) error {
		mu.Lock()
		seqs = append(seqs, d.Seq)
		must(fmt.Fprintln(file, d.Seq, d.ID, d.Version, d.Attempt))
		mu.Unlock()
		if pipe := q.text("wait_for"); pipe != "" {
			must(os.ReadFile(pipe))
		}
		if d.Name == q["fail"] && d.Attempt == 1 {
			return errors.New("no\a\r\naddress")
		}
		if id := q.text("operate"); id != "" {
			d.Then(quorder.SendOp(id, "count", nil))
		}
		return nil
	}, quorder.WithWait(get[time.Duration](q, "wait_ms")))
	return object{"seqs": seqs}, err
}
