// Package quorder is the client of Quorder, a replicated store for order state machines.
//
// Create one [Client] when the program starts, and share it. It finds the leader, and repeats each
// call with the same request id until the outcome is known, so a failover is only a delay. Calls
// from different goroutines are pipelined on one connection.
//
// A call ends at the deadline of its context, or after [Config.Timeout] if there is none. It
// returns an [*Error], whose [Outcome] shows whether it may have had an effect. Canceling a write
// does not undo it: its outcome is then unknown.
package quorder

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"quorder.example/quorder/internal/codec"
)

// A Client is connected to one cluster. It is safe for concurrent use. At most 65,536 calls and
// 64 MiB of requests may be in progress; further calls return [ErrLocalOverloaded]. This does not
// affect [Client.Work], [Client.Consume] and [Client.Feed].
type Client struct {
	cluster   *cluster
	late      lateCopies
	callBytes atomic.Int64
	closed    atomic.Bool
}

// New returns a client, which connects in the background. It fails only if config is invalid, so a
// program can start before its cluster.
func New(config Config) (*Client, error) {
	if err := config.resolve(); err != nil {
		return nil, fmt.Errorf("quorder: %w", err)
	}
	return &Client{cluster: newCluster(config)}, nil
}

// Close closes all connections. Calls in progress end with [ErrClosed] or an unknown outcome. The
// result is always nil.
func (c *Client) Close() error {
	c.closed.Store(true)
	c.cluster.close()
	return nil
}

// Call sends any method of the protocol except subscriptions, with the same retries and request
// ids as the other calls. params has the protocol's names and may be nil. Methods that concern one
// node, such as backup.read, need [WithNode].
//
// result is nil, or points to a map[string]any or a struct. Fields are matched by their msgpack or
// json tag. In params and result, a [time.Time] is a time of the protocol, and a [time.Duration]
// is a number of milliseconds. Values of attributes follow the rules of [Attributes].
func (c *Client) Call(ctx context.Context, method string, params map[string]any, result any, options ...Option) error {
	if strings.HasPrefix(method, "peer.") || subscriptionMethods[method] {
		return badRequest("method", "Call cannot send `%s`; Feed follows events.", method)
	}
	p, e := normalize(newParams(paramsOf(params), options...))
	if e != nil {
		return e
	}
	var raw codec.Raw
	k, e := newCall(method, p, &raw)
	if e != nil {
		return e
	}
	if err := c.do(ctx, &k); err != nil || result == nil {
		return err
	}
	var answer any = raw
	if k.isBatch {
		answer = map[string]any{"results": k.parts}
	}
	if err := codec.Convert(answer, result); err != nil {
		return fmt.Errorf("quorder: %s has succeeded, but its result cannot be stored in %T: %w", method, result, err)
	}
	return nil
}

// normalize gives the parameters that the client itself reads the types that it expects.
func normalize(p params) (params, *Error) {
	for i, o := range p {
		var err error
		switch o.key {
		case "operations":
			p[i].value, err = convert[[]map[string]any](o.value)
		case "wait_ms":
			p[i].key = keyWait
			p[i].value, err = convert[time.Duration](o.value)
		case "atomic", "dry_run":
			p[i].value, err = convert[bool](o.value)
		case "request_id", "lease", "consistency":
			p[i].value, err = convert[string](o.value)
		}
		if err != nil {
			return nil, badRequest(o.key, "`%s` is invalid: %v.", o.key, err)
		}
	}
	return p, nil
}

func convert[T any](from any) (into T, err error) {
	err = codec.Convert(from, &into)
	return into, err
}

// invoke calls a method, and stores the answer in result unless that is nil.
func (c *Client) invoke(ctx context.Context, method string, p params, result any) error {
	k, e := newCall(method, p, result)
	if e != nil {
		return e
	}
	return c.do(ctx, &k)
}

// fetch calls a method and returns its result.
func fetch[T any](ctx context.Context, c *Client, method string, p params) (T, error) {
	var result, zero T
	if err := c.invoke(ctx, method, p, &result); err != nil {
		return zero, err
	}
	return result, nil
}
