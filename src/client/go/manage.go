package quorder

import (
	"context"
	"errors"
	"iter"
	"slices"
)

// PutMachine stores a definition in YAML. Storing the same definition again changes nothing. It
// accepts [WithAccept].
func (c *Client) PutMachine(ctx context.Context, source string, options ...Option) (Machine, error) {
	return fetch[Machine](ctx, c, "machine.put", newParams(options, Option{"source", source}))
}

// GetMachine returns a definition with its source. Version 0 is the latest one.
func (c *Client) GetMachine(ctx context.Context, name string, version int, options ...Option) (Machine, error) {
	return fetch[Machine](ctx, c, "machine.get", newParams(options, Option{"machine", name}, unlessEmpty("version", version)))
}

// Machines returns all machines with their versions.
func (c *Client) Machines(ctx context.Context, options ...Option) ([]MachineVersions, error) {
	result, err := fetch[struct {
		Machines []MachineVersions `json:"machines"`
	}](ctx, c, "machine.list", newParams(options))
	return result.Machines, err
}

// Status describes the cluster as any node sees it, or the one of [WithNode].
func (c *Client) Status(ctx context.Context, options ...Option) (Status, error) {
	return fetch[Status](ctx, c, "cluster.status", newParams(options))
}

// PutResource sets the capacity of a resource, and returns how much of it orders hold. The name "*"
// stands for all resources of the kind without their own capacity. It accepts [WithExpectCapacity].
func (c *Client) PutResource(ctx context.Context, kind, name string, capacity int64, options ...Option) (held int64, err error) {
	p := newParams(options, Option{"kind", kind}, Option{"name", name}, Option{"capacity", capacity})
	result, err := fetch[Resource](ctx, c, "resource.put", p)
	return result.Held, err
}

// GetResources returns the resource of a kind for each name.
func (c *Client) GetResources(ctx context.Context, kind string, names []string, options ...Option) ([]Resource, error) {
	type found struct {
		Resources []Resource `json:"resources"`
	}
	return inChunks(names, func(chunk []string) ([]Resource, error) {
		result, err := fetch[found](ctx, c, "resource.get", newParams(options, Option{"kind", kind}, Option{"names", chunk}))
		return result.Resources, err
	})
}

// Resources iterates over the resources of a kind that have a capacity or are held, sorted by name.
func (c *Client) Resources(ctx context.Context, kind string, options ...Option) iter.Seq2[Resource, error] {
	return list[Resource](ctx, c, "resource.list", "resources", newParams(options, Option{"kind", kind}))
}

// ResourceHistory iterates over the changes of a resource with counts, newest first. If older
// changes are unknown, [ErrHistoryIncomplete] follows the last one.
func (c *Client) ResourceHistory(ctx context.Context, kind, name string, options ...Option) iter.Seq2[ResourceChange, error] {
	p := newParams(options, Option{"kind", kind}, Option{"name", name})
	return func(yield func(ResourceChange, error) bool) {
		list[ResourceChange](ctx, c, "resource.history", "changes", p)(func(change ResourceChange, err error) bool {
			if errors.Is(err, ErrIncomplete) {
				err = ErrHistoryIncomplete
			}
			return yield(change, err)
		})
	}
}

// Forget erases the personal attributes of an order and its history. A repeat is harmless. It
// accepts [WithActor] and [WithDryRun].
func (c *Client) Forget(ctx context.Context, id, reason string, options ...Option) (Erasure, error) {
	return fetch[Erasure](ctx, c, "order.forget", newParams(options, Option{"id", id}, Option{"reason", reason}))
}

// ForgetMatching is like [Client.Forget] for all orders of a machine with these values of indexed
// attributes. After an error, some orders may already be erased: repeat the call. If a loose index
// finds other spellings, it returns [ErrBadRequest] until [WithSpellings] chooses among them.
func (c *Client) ForgetMatching(ctx context.Context, machine string, match Attributes, reason string, options ...Option) (Erasure, error) {
	p := newParams(options, Option{"machine", machine}, WithMatch(match), Option{"reason", reason})
	var total Erasure
	for {
		result, err := fetch[struct {
			Erasure
			Cursor *string `json:"cursor"`
		}](ctx, c, "order.forget", p)
		if err != nil {
			return total, err
		}
		total.Forgotten += result.Forgotten
		total.Waiting += result.Waiting
		total.Erased = slices.Compact(slices.Sorted(slices.Values(append(total.Erased, result.Erased...))))
		total.Personal, total.DryRun = result.Personal, result.DryRun
		total.WaitingOrders = append(total.WaitingOrders, result.WaitingOrders...)
		total.Selected = append(total.Selected, result.Selected...)
		total.Spellings = slices.Compact(slices.Sorted(slices.Values(append(total.Spellings, result.Spellings...))))
		if result.Cursor == nil {
			return total, nil
		}
		p.set("cursor", *result.Cursor)
	}
}

// Forgotten iterates over the ids of the forgotten orders that still exist. It accepts
// [WithWaiting].
func (c *Client) Forgotten(ctx context.Context, options ...Option) iter.Seq2[string, error] {
	return list[string](ctx, c, "order.forgotten", "orders", newParams(options))
}

// PutHold creates or replaces a hold, and returns the seq after which all events are kept. With
// Seq 0, it keeps all events that exist. It accepts [WithAccept].
func (c *Client) PutHold(ctx context.Context, hold Hold, options ...Option) (seq int64, err error) {
	p := newParams(options, Option{"name", hold.Name}, unlessEmpty("seq", hold.Seq), unlessEmpty("machine", hold.Machine))
	result, err := fetch[Hold](ctx, c, "keep.hold", p)
	return result.Seq, err
}

// ReleaseHold ends a hold, so that data whose period is over can be removed.
func (c *Client) ReleaseHold(ctx context.Context, name string) error {
	return c.invoke(ctx, "keep.release", params{{"name", name}}, nil)
}

// Retention returns how long machines keep their data, and the holds. It accepts [WithMachine].
func (c *Client) Retention(ctx context.Context, options ...Option) (Retention, error) {
	return fetch[Retention](ctx, c, "keep.status", newParams(options))
}
