package quorder

import (
	"context"
	"iter"
	"time"
)

// ConsumerConfig defines a consumer: a named position in the feed, whose events workers share. Zero
// values select the cluster's defaults. An event must pass all filters.
type ConsumerConfig struct {
	Name         string     `msgpack:"name"`
	Machines     []string   `msgpack:"machines,omitempty"`      // Only events of these machines.
	Enters       []string   `msgpack:"enters,omitempty"`        // Only events that enter these states.
	States       []string   `msgpack:"states,omitempty"`        // Only events that lead to these states.
	Events       []string   `msgpack:"events,omitempty"`        // Only events with these names.
	Match        Attributes `msgpack:"match,omitempty"`         // Only events of orders with these values.
	SkipImported bool       `msgpack:"skip_imported,omitempty"` // Omit the events @import.
	// Resources selects the events with levels of these kinds or resources, such as "stock/mug".
	Resources []string `msgpack:"resources,omitempty"`
	// FromSeq is the first event of a new consumer: 1 is the oldest, and 0 the next one. It is 0
	// in a listed [Consumer], so a copy replays no events; see [Consumer.StartSeq].
	FromSeq int64 `msgpack:"from_seq,omitempty"`
	// Include names the attributes in [Delivery.Order]; "*" selects all.
	Include []string `msgpack:"include,omitempty"`
	// Concurrency is the number of events that one worker handles at once.
	Concurrency int           `msgpack:"concurrency,omitempty"`
	Lease       time.Duration `msgpack:"lease_ms,omitempty"`
	// Retry has the delay before each retry. An empty slice that is not nil disables retries.
	Retry       []time.Duration `msgpack:"retry_ms,omitempty"`
	MaxLeases   int             `msgpack:"max_leases,omitempty"`
	MaxFailures int             `msgpack:"max_failures,omitempty"` // Failures in a row until it is blocked.
	SkipDead    *bool           `msgpack:"skip_dead,omitempty"`    // Whether orders continue after dead letters.
	URL         string          `msgpack:"url,omitempty"`          // Gateways deliver the events to this webhook.

	// If the following fields are zero, an existing consumer keeps their values. An empty map or
	// slice that is not nil removes them.
	SecretVersion int64             `msgpack:"secret_version,omitempty"`
	Headers       map[string]string `msgpack:"headers,omitempty"` // For the webhook's requests.
	Workers       []string          `msgpack:"workers,omitempty"` // The principals that may work for it.
}

// PutConsumer creates a consumer, or replaces its whole definition. It never moves its position.
// It accepts [WithAccept].
func (c *Client) PutConsumer(ctx context.Context, config ConsumerConfig, options ...Option) (ConsumerChange, error) {
	definition, err := convert[map[string]any](config)
	if err != nil {
		return ConsumerChange{}, badRequest("match", "`match` is invalid: %v.", err)
	}
	return fetch[ConsumerChange](ctx, c, "consumer.put", newParams(options, paramsOf(definition)...))
}

// Consumers returns all consumers.
func (c *Client) Consumers(ctx context.Context, options ...Option) ([]Consumer, error) {
	all, p := []Consumer{}, newParams(options)
	for {
		result, err := fetch[struct {
			Consumers []Consumer `json:"consumers"`
			Cursor    *string    `json:"cursor"`
		}](ctx, c, "consumer.list", p)
		if err != nil {
			return nil, err
		}
		all = append(all, result.Consumers...)
		if result.Cursor == nil {
			return all, nil
		}
		p.set("cursor", *result.Cursor)
	}
}

// GetConsumer returns one consumer.
func (c *Client) GetConsumer(ctx context.Context, name string, options ...Option) (Consumer, error) {
	found, err := c.Consumers(ctx, newParams(options, Option{"name", name})...)
	if err != nil {
		return Consumer{}, err
	}
	if len(found) != 1 {
		return Consumer{}, failure(ErrProtocol, nil, "A node has returned %d consumers for one name.", len(found))
	}
	return found[0], nil
}

// FailedEvents iterates over the failed events of a consumer. It accepts [WithDeadOnly].
func (c *Client) FailedEvents(ctx context.Context, name string, options ...Option) iter.Seq2[FailedEvent, error] {
	return list[FailedEvent](ctx, c, "consumer.parked", "parked", newParams(options, Option{"name", name}))
}

type handled struct {
	Count int `json:"count"`
}

// RetryEvents makes failed events due now, or all of them if seqs is nil. It returns how many it
// has found.
func (c *Client) RetryEvents(ctx context.Context, name string, seqs []int64) (int, error) {
	p := params{{"name", name}}
	if seqs != nil {
		p.set("seqs", seqs)
	}
	result, err := fetch[handled](ctx, c, "consumer.retry", p)
	return result.Count, err
}

// SkipEvents discards failed events, so that their orders continue. It returns how many it has
// found.
func (c *Client) SkipEvents(ctx context.Context, name string, seqs []int64) (int, error) {
	result, err := fetch[handled](ctx, c, "consumer.skip", params{{"name", name}, {"seqs", seqs}})
	return result.Count, err
}

// ResetConsumer moves a consumer to an event, ends its leases and discards its failed events. If
// retention has removed the oldest events, [Config.Logger] receives a warning.
func (c *Client) ResetConsumer(ctx context.Context, name string, fromSeq int64) error {
	change, err := fetch[ConsumerChange](ctx, c, "consumer.reset", params{{"name", name}, {"from_seq", fromSeq}})
	for _, warning := range change.Warnings {
		c.cluster.config.Logger.Warn("quorder: "+warning, "consumer", name)
	}
	return err
}

// StopConsumer ends the leases of a consumer, whose workers then get no events. It accepts
// [WithReason].
func (c *Client) StopConsumer(ctx context.Context, name string, options ...Option) error {
	return c.invoke(ctx, "consumer.stop", newParams(options, Option{"name", name}), nil)
}

// StartConsumer resumes a stopped consumer at its position.
func (c *Client) StartConsumer(ctx context.Context, name string) error {
	return c.invoke(ctx, "consumer.start", params{{"name", name}}, nil)
}

// RemoveConsumer removes a consumer with its position and its failed events.
func (c *Client) RemoveConsumer(ctx context.Context, name string) error {
	return c.invoke(ctx, "consumer.remove", params{{"name", name}}, nil)
}
