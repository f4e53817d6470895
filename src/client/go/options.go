package quorder

import (
	"encoding/binary"
	"encoding/hex"
	"math/rand/v2"
	"time"

	"quorder.example/quorder/internal/codec"
)

// An Option is an optional parameter of a call. Each method lists the options that it accepts, and
// returns [ErrBadRequest] for others. The zero Option has no effect.
type Option struct {
	key   string
	value any
}

// These options control the client, and are not sent under these keys.
const (
	keyNode = "@node"
	keyWait = "@wait"
	keyLoop = "@loop"
)

// inLoop exempts a call of a worker or a feed from the client's limit, so that other calls cannot
// end the loop or cost it a lease. Each loop or job has at most two calls in progress.
var inLoop = Option{keyLoop, true}

func (o Option) isSent() bool { return o.key != keyNode && o.key != keyWait && o.key != keyLoop }

// WithParam sets any parameter of the protocol by its name.
func WithParam(name string, value any) Option { return Option{name, value} }

// WithRequestID identifies a write, so that it is executed once even if the program repeats it
// after a crash. Derive the id from the cause of the change, such as the id of a payment. Without
// this option or with an empty id, the client generates one.
func WithRequestID(id string) Option { return unlessEmpty("request_id", id) }

// WithActor names the person or program that sends a command.
func WithActor(actor string) Option { return unlessEmpty("actor", actor) }

// WithReason records the reason for a command in the order's history.
func WithReason(reason string) Option { return unlessEmpty("reason", reason) }

// WithTrace records a trace context, such as a W3C traceparent, with the event.
func WithTrace(trace string) Option { return unlessEmpty("trace", trace) }

// WithFirstOf sets an attribute to the first candidate whose resources are free, and returns this
// value in [Receipt.Chosen]. A candidate is a name, a list of names, or a map of counts.
func WithFirstOf[T any](attribute string, candidates ...T) Option {
	return Option{"first_of", map[string][]T{attribute: candidates}}
}

// WithMachineVersion selects a version of the machine instead of the latest one.
func WithMachineVersion(version int) Option { return Option{"machine_version", version} }

// WithExpectVersion refuses a write with [ErrVersionConflict] unless the order has this version.
func WithExpectVersion(version int64) Option { return Option{"expect_version", version} }

// WithExpectState refuses a write with [ErrVersionConflict] unless the order is in this state.
func WithExpectState(state string) Option { return Option{"expect_state", state} }

// WithExpectCapacity refuses [Client.PutResource] unless the resource has this capacity.
func WithExpectCapacity(capacity int64) Option { return Option{"expect_capacity", capacity} }

// WithState sets the state to which [Client.Amend] moves an order.
func WithState(state string) Option { return Option{"state", state} }

// WithAccept lets a change proceed despite these hazards, which [ErrNeedsConsent] names.
func WithAccept(kinds ...string) Option { return Option{"accept", append([]string{}, kinds...)} }

// WithDryRun returns the result of forgetting, but erases nothing.
func WithDryRun() Option { return Option{"dry_run", true} }

// WithSpellings forgets only the orders with these spellings, of those that a loose index finds.
func WithSpellings(spellings ...string) Option {
	return Option{"spellings", append([]string{}, spellings...)}
}

// WithWaiting also lists the orders whose erasure waits for their end.
func WithWaiting() Option { return Option{"waiting", true} }

// WithLocalRead lets any node answer a read from its own data, which may be stale. Every read
// accepts it.
func WithLocalRead() Option { return Option{"consistency", "local"} }

// WithMinSeq delays a read until the node has this event. With [Receipt.Seq], a local read sees the
// program's own write. Every read accepts it.
func WithMinSeq(seq int64) Option { return Option{"min_seq", seq} }

// WithAsOf reads an order as it was at a time.
func WithAsOf(t time.Time) Option { return Option{"as_of", t} }

// WithMatch selects the orders that have all these attributes. Except in a take or a worker, they
// must be indexed or unique.
func WithMatch(values Attributes) Option { return Option{"match", values} }

// WithStates selects the orders in these states, or the events that lead to them.
func WithStates(states ...string) Option { return Option{"states", states} }

// WithMachines selects the events of these machines.
func WithMachines(machines ...string) Option { return Option{"machines", machines} }

// WithIDs selects the events of these orders.
func WithIDs(ids ...string) Option { return Option{"ids", ids} }

// WithResources selects the events with levels of these kinds or resources, such as "stock/mug".
func WithResources(resources ...string) Option { return Option{"resources", resources} }

// WithShards selects the events of the orders in these shards.
func WithShards(shards ...int) Option { return Option{"shards", shards} }

// WithMachine restricts refusals, holds or the retention status to one machine.
func WithMachine(machine string) Option { return Option{"machine", machine} }

// WithOrder selects the refusals of one order.
func WithOrder(id string) Option { return Option{"id", id} }

// WithCodes selects the refusals with these codes.
func WithCodes(codes ...Code) Option { return Option{"codes", codes} }

// WithEnteredAfter selects the orders that entered their state after a time.
func WithEnteredAfter(t time.Time) Option { return Option{"entered_after", t} }

// WithEnteredBefore selects the orders that entered their state before a time.
func WithEnteredBefore(t time.Time) Option { return Option{"entered_before", t} }

// WithBy sorts [Client.Orders] by an indexed attribute, and omits the orders without it. A string or
// a list requires [WithPrefix].
func WithBy(attribute string) Option { return Option{"by", attribute} }

// A Bound is the value of an integer or a timestamp. It is converted like the attribute's values.
type Bound interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | time.Time
}

// WithAtLeast selects the orders whose attribute in [WithBy] has this value or a higher one.
func WithAtLeast[T Bound](bound T) Option { return Option{"at_least", bound} }

// WithBelow selects the orders whose attribute in [WithBy] has a lower value.
func WithBelow[T Bound](bound T) Option { return Option{"below", bound} }

// WithPrefix selects the orders whose string or list item in [WithBy] begins with prefix.
func WithPrefix(prefix string) Option { return Option{"prefix", prefix} }

// WithDescending returns the newest orders or events first, or with [WithBy] the highest value.
func WithDescending() Option { return Option{"descending", true} }

// WithFromVersion starts a history at this version.
func WithFromVersion(version int64) Option { return Option{"from_version", version} }

// WithFromSeq starts the feed at this event. The first event is 1.
func WithFromSeq(seq int64) Option { return Option{"from_seq", seq} }

// WithEpoch names the epoch to which [WithFromSeq] belongs, so that the feed returns
// [ErrPositionLost] if a restore has removed this position. 0 means that it is not known.
func WithEpoch(epoch int64) Option { return unlessEmpty("epoch", epoch) }

// WithDeadOnly selects the failed events whose last retry has failed.
func WithDeadOnly() Option { return Option{"dead", true} }

// WithLimit sets the most orders of [Client.Take], the most events of a lease in [Client.Consume],
// or the size of an iterator's pages.
func WithLimit(limit int) Option { return Option{"limit", limit} }

// WithWait sets how long [Client.Take] waits for an order (at most a minute), or how long
// [Client.Consume] and [Client.Work] wait while they have nothing to do.
func WithWait(d time.Duration) Option { return Option{keyWait, max(d, 0)} }

// WithNode sends a call only to the node at "host:port".
func WithNode(address string) Option { return Option{keyNode, address} }

func unlessEmpty[T comparable](key string, value T) Option {
	var zero T
	if value == zero {
		return Option{}
	}
	return Option{key, value}
}

// params are the parameters of a request. A slice is faster than a map for so few keys.
type params []Option

// newParams returns the options and the mandatory parameters. Of equal keys, the last one counts.
func newParams(options []Option, mandatory ...Option) params {
	p := make(params, 0, len(options)+len(mandatory)+1)
	for _, list := range [][]Option{options, mandatory} {
		for _, o := range list {
			if o.key != "" && o.value != nil {
				p.set(o.key, o.value)
			}
		}
	}
	return p
}

func paramsOf(m map[string]any) (p params) {
	for key, value := range m {
		if value != nil {
			p = append(p, Option{key, value})
		}
	}
	return p
}

func (p params) asMap() map[string]any {
	m := make(map[string]any, len(p))
	for _, o := range p {
		m[o.key] = o.value
	}
	return m
}

func (p params) get(key string) any {
	for _, o := range p {
		if o.key == key {
			return o.value
		}
	}
	return nil
}

func (p *params) set(key string, value any) {
	for i := range *p {
		if (*p)[i].key == key {
			(*p)[i].value = value
			return
		}
	}
	*p = append(*p, Option{key, value})
}

// requestID returns the request id, and generates it if it is missing.
func (p *params) requestID() any {
	value := p.get("request_id")
	if value == nil {
		value = newRequestID()
		p.set("request_id", value)
	}
	return value
}

// newRequestID returns 128 random bits in hex. The generator is ChaCha8, seeded by the system.
func newRequestID() string {
	var bits [16]byte
	var text [32]byte
	binary.LittleEndian.PutUint64(bits[:], rand.Uint64())
	binary.LittleEndian.PutUint64(bits[8:], rand.Uint64())
	hex.Encode(text[:], bits[:])
	return string(text[:])
}

// copyBytes is the most that appendCopy adds to a request.
const copyBytes = 36

// encodeRequest encodes the part of a request that all its copies share. The size of the map
// includes the keys that appendCopy adds.
func encodeRequest(e *codec.Encoder, method string, p params, hasWait bool) *Error {
	count := 1
	if hasWait {
		count++
	}
	for _, o := range p {
		if o.isSent() {
			count++
		}
	}
	e.String(method)
	e.List(1)
	e.Map(count)
	for _, o := range p {
		if !o.isSent() {
			continue
		}
		if o.key == "timeout_ms" {
			return badRequest(o.key, "The client sets `timeout_ms`; use a context with a deadline.")
		}
		e.String(o.key)
		if err := e.Value(o.key, o.value); err != nil {
			return badRequest(o.key, "`%s` is invalid: %v.", o.key, err)
		}
	}
	if len(e.Bytes())+copyBytes > messageMax {
		return badRequest("message", "The message must be at most %d bytes.", messageMax)
	}
	return nil
}
