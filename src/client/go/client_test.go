package quorder_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math"
	"net/netip"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
)

var ctx = context.Background()

func start(t *testing.T) (*quordertest.Node, *quorder.Client) {
	t.Parallel()
	node := quordertest.Start(t, "testdata/parcel.yaml")
	return node, node.Client
}

func TestExpectedCluster(t *testing.T) {
	node, _ := start(t)
	if _, err := quorder.New(quorder.Config{Cluster: "Orders EU"}); err == nil {
		t.Error("an invalid id was accepted")
	}
	q := must(quorder.New(quorder.Config{Endpoints: []string{node.Address}, Cluster: "orders-eu", IgnoreEnvironment: true}))
	defer q.Close()
	if _, err := q.Get(ctx, "p"); !errors.Is(err, quorder.ErrWrongCluster) || !errors.Is(err, quorder.ErrFailed) {
		t.Errorf("got %v", err)
	}
}

func TestEmptyEndpoints(t *testing.T) {
	t.Setenv("QUORDER_ENDPOINTS", " ")
	for _, config := range []quorder.Config{{}, {Endpoints: []string{""}, IgnoreEnvironment: true}} {
		if _, err := quorder.New(config); err == nil {
			t.Errorf("%q was accepted", config.Endpoints)
		}
	}
}

func TestRanges(t *testing.T) {
	_, q := start(t)
	must(q.PutMachine(ctx, `{machine: bill, version: 1, initial: A, states: {A: {}, B: {final: true}},
  attributes: {due: {type: timestamp, indexed: true}, cents: {type: integer, indexed: true},
    wait_ms: {type: integer, indexed: true}}, events: {pay: {from: A, to: B}}}`))
	due := time.Date(2999, 12, 31, 0, 0, 0, 0, time.UTC)
	must(q.Create(ctx, "high", "bill", quorder.Attributes{"due": time.Unix(0, 0), "cents": int64(math.MaxInt64), "wait_ms": time.Hour}))
	must(q.Create(ctx, "low", "bill", quorder.Attributes{"due": due, "cents": int64(math.MinInt64), "wait_ms": time.Second}))
	ids := func(by string, bounds ...quorder.Option) (found []string) {
		for _, order := range all(q.Orders(ctx, "bill", append(bounds, quorder.WithBy(by))...)) {
			found = append(found, order.ID)
		}
		return found
	}
	equal(t, ids("due", quorder.WithAtLeast(due)), []string{"low"})
	equal(t, ids("due", quorder.WithBelow(due)), []string{"high"})
	equal(t, ids("cents", quorder.WithAtLeast[int64](math.MinInt64), quorder.WithBelow[int64](math.MaxInt64)), []string{"low"})
	equal(t, ids("wait_ms", quorder.WithAtLeast(time.Minute)), []string{"high"})

	by := quorder.WithBy("cents")
	is(t, errOf(q.Count(ctx, "bill", by)), quorder.ErrBadRequest)
	is(t, errOf(q.Take(ctx, "bill", "A", "pay", nil, by)), quorder.ErrBadRequest)
	is(t, errOf(q.ForgetMatching(ctx, "parcel", quorder.Attributes{"owner": "ann"}, "request", by)), quorder.ErrBadRequest)
	is(t, q.Work(ctx, "bill", "A", "pay", func(context.Context, *quorder.Job) (quorder.Attributes, error) { return nil, nil }, by), quorder.ErrBadRequest)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "bills"}))
	is(t, q.Consume(ctx, "bills", func(context.Context, *quorder.Delivery) error { return nil }, by, quorder.WithWait(0)), quorder.ErrBadRequest)
	for _, err := range q.Feed(ctx, by, quorder.WithFromSeq(1)) {
		is(t, err, quorder.ErrBadRequest)
		break
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errOf[T any](_ T, err error) error { return err }

func all[T any](items iter.Seq2[T, error]) (found []T) {
	for item, err := range items {
		found = append(found, must(item, err))
	}
	return found
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func is(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Errorf("got %v, want %v", err, target)
		}
	}
}

const ferry = `
machine: ferry
version: 1
initial: BOOKED
attributes: {bunks: {type: counts}}
resources: {bunk: bunks}
states: {BOOKED: {holds: [bunk]}, LEFT: {final: true}}
events: {leave: {from: BOOKED, to: LEFT}}
`

func TestHistoryAndEventsOfAResource(t *testing.T) {
	_, q := start(t)
	must(q.PutMachine(ctx, ferry))
	must(q.PutResource(ctx, "bunk", "top", 3))
	must(q.Create(ctx, "f-0", "ferry", nil))
	must(q.Create(ctx, "f-1", "ferry", map[string]any{"bunks": map[string]int{"top": 2}}))
	changes := all(q.ResourceHistory(ctx, "bunk", "top", quorder.WithLimit(1)))
	equal(t, len(changes), 2)
	equal(t, changes[0].ID, "f-1")
	equal(t, changes[1].CapacityChange, 3)
	for event, err := range q.Feed(ctx, quorder.WithFromSeq(1), quorder.WithResources("bunk/top")) {
		equal(t, must(event, err).Levels["bunk"]["top"], quorder.Level{Capacity: 3, Held: 2, HeldChange: 2})
		break
	}
}

func TestAttributesOfAllTypes(t *testing.T) {
	node, q := start(t)
	type parcel struct {
		Weight float64        `json:"weight"`
		DueAt  time.Time      `json:"due_at"`
		Goods  map[string]int `json:"goods"`
		Tags   []string       `json:"tags"`
	}
	want := parcel{2, time.Date(2030, 1, 2, 3, 4, 5, 6000, time.UTC), map[string]int{"mug": 2}, []string{"a"}}
	must(q.Create(ctx, "p", "parcel", quorder.Attributes{"weight": 2, "due_at": want.DueAt, "goods": want.Goods, "tags": want.Tags}))
	order := must(q.Get(ctx, "p"))
	var got parcel
	is(t, order.Attributes.Decode(&got), nil)
	equal(t, got, want)
	goods, _ := quorder.Attribute[map[string]int64](order.Attributes, "goods")
	equal(t, goods["mug"], 2)
	_, ok := quorder.Attribute[string](order.Attributes, "goods")
	equal(t, ok, false)
	equal(t, node.Advance(30*time.Minute), quordertest.Advanced{At: order.Deadline.At, Fired: 1})
}

func TestValuesMeanTheSameInEveryPlace(t *testing.T) {
	_, q := start(t)
	owner := netip.MustParseAddr("::1")
	values, match := quorder.Attributes{"owner": owner, "tags": []any{time.Second}}, quorder.Attributes{"owner": owner}
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c", Match: match}))
	must(q.Create(ctx, "single", "parcel", values))
	is(t, q.Consume(ctx, "c", func(_ context.Context, d *quorder.Delivery) error {
		if d.ID == "single" {
			d.Then(quorder.CreateOp("consumer", "parcel", values))
		}
		return nil
	}, quorder.WithWait(0)), nil)
	must(q.Batch(ctx, []quorder.Operation{quorder.CreateOp("batch", "parcel", values)}))
	operation := map[string]any{"op": "create", "id": owner, "machine": "parcel", "attributes": values}
	is(t, q.Call(ctx, "order.batch", map[string]any{"atomic": true, "operations": []any{operation}}, nil), nil)

	orders := all(q.Orders(ctx, "parcel", quorder.WithMatch(match)))
	equal(t, len(orders), 4)
	for _, order := range orders {
		equal(t, order.Attributes, quorder.Attributes{"owner": "::1", "tags": []any{int64(1e6)}})
	}
	type attributes struct {
		Owner netip.Addr      `json:"owner"`
		Tags  []time.Duration `json:"tags"`
	}
	var decoded attributes
	var called struct {
		Attributes attributes `json:"attributes"`
	}
	is(t, errors.Join(orders[0].Attributes.Decode(&decoded), q.Call(ctx, "order.get", map[string]any{"id": owner}, &called)), nil)
	tags, _ := quorder.Attribute[[]time.Duration](orders[0].Attributes, "tags")
	want := attributes{owner, []time.Duration{time.Second}}
	equal(t, []any{decoded, called.Attributes, tags}, []any{want, want, want.Tags})

	for _, value := range []any{math.NaN(), "\xff", uint64(math.MaxUint64), json.Number("1e999"), make(chan int)} {
		err := errOf(q.Create(ctx, "p", "parcel", quorder.Attributes{"tags": []any{value}}))
		is(t, err, quorder.ErrBadRequest)
		equal(t, strings.Contains(fmt.Sprint(err), "tags"), true)
	}
}

func TestFaultsCauseNoSecondEffect(t *testing.T) {
	node, q := start(t)
	must(q.Create(ctx, "p", "parcel", nil))
	node.Fault(quordertest.LostAnswer)
	equal(t, must(q.Send(ctx, "p", "scan", nil)).Replayed, true)
	node.Fault(quordertest.Unavailable)
	equal(t, must(q.Send(ctx, "p", "scan", nil)).Version, 3)
	node.Fault(quordertest.LostAnswer)
	equal(t, must(q.Batch(ctx, []quorder.Operation{quorder.SendOp("p", "scan", nil)}))[0].Receipt.Version, 4)

	node.Fault(quordertest.LostAnswer)
	var batch struct {
		Results []struct {
			Receipt quorder.Receipt `json:"receipt"`
		} `json:"results"`
	}
	operations := []any{map[string]string{"op": "transition", "id": "p", "event": "scan"}}
	is(t, q.Call(ctx, "order.batch", map[string]any{"atomic": false, "operations": operations}, &batch), nil)
	equal(t, batch.Results[0].Receipt.Version, 5)
}

func TestErrors(t *testing.T) {
	_, q := start(t)
	is(t, errOf(q.Get(ctx, "none")), quorder.ErrNotFound, quorder.ErrRefused)
	is(t, errOf(q.Get(ctx, "none", quorder.WithActor("a"))), quorder.ErrBadRequest)
	is(t, errOf(q.Create(ctx, "p", "parcel", quorder.Attributes{"name": strings.Repeat("x", 1<<20)})), quorder.ErrBadRequest)
	is(t, q.Call(ctx, "feed.subscribe", nil, nil), quorder.ErrBadRequest)

	_, err := q.AtomicBatch(ctx, []quorder.Operation{quorder.CreateOp("p", "parcel", nil), quorder.SendOp("p", "fly", nil)})
	e, ok := errors.AsType[*quorder.Error](err)
	if !ok {
		t.Fatal(err)
	}
	equal(t, []any{e.Index, e.Allowed, len(e.RequestIDs)}, []any{1, []string{"drop", "scan"}, 1})

	canceled, cancel := context.WithCancel(ctx)
	cancel()
	is(t, errOf(q.Create(canceled, "p", "parcel", nil)), quorder.ErrFailed, context.Canceled)
	q.Close()
	is(t, errOf(q.Get(ctx, "p")), quorder.ErrClosed, quorder.ErrFailed)
}

func TestMoreCallsAndItemsThanFitAtOnce(t *testing.T) {
	node, q := start(t)
	ids := make([]string, 1500)
	var calls sync.WaitGroup
	for i := range ids {
		ids[i] = fmt.Sprint("p-", i)
		calls.Go(func() {
			is(t, errOf(q.Create(ctx, ids[i], "parcel", quorder.Attributes{"owner": "o", "name": "n"})), nil)
		})
	}
	calls.Wait()
	equal(t, len(all(q.Orders(ctx, "parcel"))), len(ids))
	found := must(q.GetMany(ctx, append(ids, "none")))
	equal(t, []any{found[1499].ID, found[1500] == nil}, []any{"p-1499", true})

	node.Advance(time.Hour)
	equal(t, len(all(q.History(ctx, "p-1", quorder.WithLimit(1), quorder.WithDescending()))), 2)
	erasure := must(q.ForgetMatching(ctx, "parcel", quorder.Attributes{"owner": "o"}, "request"))
	equal(t, []any{erasure.Forgotten, erasure.Erased}, []any{len(ids), []string{"name"}})
	equal(t, len(all(q.Forgotten(ctx))), len(ids))

	following, cancel := context.WithCancel(ctx)
	defer cancel()
	var seq int64
	var last error
	for event, err := range q.Feed(following, quorder.WithFromSeq(1)) {
		if last = err; err == nil {
			seq++
			equal(t, event.Seq, seq)
		}
		if seq == 3*int64(len(ids)) {
			cancel()
		}
	}
	is(t, last, context.Canceled)
}

func TestManagement(t *testing.T) {
	node, q := start(t)
	equal(t, must(q.Machines(ctx))[0].Versions[0].Checksum, must(q.GetMachine(ctx, "parcel", 0)).Checksum)
	status := must(q.Status(ctx, quorder.WithNode(node.Address)))
	equal(t, []any{len(status.Members), status.Digest.Value != ""}, []any{1, true})
	must(q.PutHold(ctx, quorder.Hold{Name: "h"}))
	equal(t, must(q.Retention(ctx)).Holds, []quorder.Hold{{Name: "h"}})
	narrow := quorder.Hold{Name: "h", Machine: "parcel"}
	_, refusal := q.PutHold(ctx, narrow)
	is(t, refusal, quorder.ErrNeedsConsent)
	must(q.PutHold(ctx, narrow, quorder.WithAccept("hold")))
	is(t, q.ReleaseHold(ctx, "h"), nil)

	equal(t, must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c", Lease: time.Minute})).Created, true)
	is(t, q.StopConsumer(ctx, "c", quorder.WithReason("why")), nil)
	consumer := must(q.GetConsumer(ctx, "c"))
	equal(t, []any{*consumer.Stopped, consumer.Lease}, []any{"why", time.Minute})
	is(t, errors.Join(q.StartConsumer(ctx, "c"), q.ResetConsumer(ctx, "c", 1), q.RemoveConsumer(ctx, "c")), nil)
}

func TestOperationsKeepTheirAttributes(t *testing.T) {
	_, q := start(t)
	var operations []quorder.Operation
	reused := quorder.Attributes{}
	for _, id := range []string{"a", "b"} {
		reused["owner"] = id
		operations = append(operations, quorder.CreateOp(id, "parcel", reused))
	}
	must(q.AtomicBatch(ctx, operations))
	equal(t, must(q.Get(ctx, "a")).Attributes, quorder.Attributes{"owner": "a"})
}

func TestClockOutlivesTheClient(t *testing.T) {
	node, q := start(t)
	begin := node.Now()
	q.Close()
	equal(t, node.Advance(time.Hour).At, begin.Add(time.Hour))
}

const guest = `
machine: guest
version: 1
keep: 1h
initial: IN
attributes: {email: {type: string, personal: true, indexed: loose}}
states: {IN: {}, OUT: {final: true}}
events: {leave: {from: IN, to: OUT}}
`

func TestTheCallerChoosesAmongSpellings(t *testing.T) {
	_, q := start(t)
	must(q.PutMachine(ctx, guest))
	must(q.Create(ctx, "a", "guest", quorder.Attributes{"email": "eva"}))
	must(q.Create(ctx, "b", "guest", quorder.Attributes{"email": "e-va"}))
	match := quorder.Attributes{"email": "eva"}
	is(t, errOf(q.ForgetMatching(ctx, "guest", match, "request")), quorder.ErrBadRequest)
	tried := must(q.ForgetMatching(ctx, "guest", match, "test", quorder.WithDryRun(), quorder.WithParam("limit", 1)))
	equal(t, []any{tried.DryRun, tried.Spellings}, []any{true, []string{"e-va", "eva"}})
	equal(t, tried.Selected[1].Attributes, quorder.Attributes{"email": "e-va"})
	must(q.ForgetMatching(ctx, "guest", match, "request", quorder.WithSpellings("eva")))
	equal(t, all(q.Forgotten(ctx, quorder.WithWaiting())), []string{"a"})
}

func TestAResetLogsThatEventsWereRemoved(t *testing.T) {
	node, q := start(t)
	must(q.PutMachine(ctx, guest))
	must(q.Create(ctx, "a", "guest", nil))
	node.Advance(3 * time.Hour)
	var lines strings.Builder
	logger := slog.New(slog.NewTextHandler(&lines, nil))
	logging := must(quorder.New(quorder.Config{Endpoints: []string{node.Address}, Logger: logger}))
	equal(t, len(must(logging.PutConsumer(ctx, quorder.ConsumerConfig{Name: "late", FromSeq: 1})).Warnings), 1)
	equal(t, logging.ResetConsumer(ctx, "late", 1), nil)
	logging.Close()
	equal(t, strings.Contains(lines.String(), "Retention has removed"), true)
}

func TestCanceledTakeStopsWaiting(t *testing.T) {
	_, q := start(t)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c"}))
	patience, stop := context.WithTimeout(ctx, 50*time.Second)
	defer stop()
	awaitWorkers := func(count int) {
		for len(must(q.GetConsumer(patience, "c")).Waiting) != count {
		}
	}
	worker, cancel := context.WithCancel(ctx)
	go q.Call(worker, "consumer.take", map[string]any{"name": "c", "actor": "w", "wait_ms": 60000}, nil)
	awaitWorkers(1)
	cancel()
	awaitWorkers(0)
}
