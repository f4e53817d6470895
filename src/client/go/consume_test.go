package quorder_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	"quorder.example/quorder"
)

// sameShard creates orders until n of them share a shard, and returns these.
func sameShard(q *quorder.Client, n int) []string {
	shards := map[int][]string{}
	for i := 0; ; i++ {
		id := must(q.Create(ctx, fmt.Sprint("p-", i), "parcel", quorder.Attributes{"owner": "o", "name": "n"})).ID
		shard := all(q.History(ctx, id))[0].Shard
		if shards[shard] = append(shards[shard], id); len(shards[shard]) == n {
			return shards[shard]
		}
	}
}

func TestConcurrencyKeepsEachOrderInSequence(t *testing.T) {
	_, q := start(t)
	const concurrency = 3
	ids := sameShard(q, concurrency+1)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c", Concurrency: concurrency, Include: []string{"owner"}}))
	want := map[string][]int64{}
	for _, id := range ids {
		want[id] = []int64{must(q.Send(ctx, id, "scan", nil)).Version, must(q.Send(ctx, id, "scan", nil)).Version}
	}
	var mu sync.Mutex
	got, running, most := map[string][]int64{}, map[string]bool{}, 0
	full := make(chan struct{})
	release := sync.OnceFunc(func() { close(full) })
	is(t, q.Consume(ctx, "c", func(_ context.Context, d *quorder.Delivery) error {
		equal(t, d.Order, &quorder.IncludedOrder{State: "NEW", Version: 3, Attributes: quorder.Attributes{"owner": "o"}})
		mu.Lock()
		equal(t, running[d.ID], false)
		running[d.ID] = true
		if most = max(most, len(running)); most == concurrency {
			release()
		}
		mu.Unlock()
		<-full
		mu.Lock()
		defer mu.Unlock()
		delete(running, d.ID)
		got[d.ID] = append(got[d.ID], d.Version)
		return nil
	}, quorder.WithWait(0)), nil)
	equal(t, got, want)
	equal(t, most, concurrency)
}

func TestAPanicOrGoexitFailsTheEventAndDropsItsOperations(t *testing.T) {
	node, q := start(t)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c", Events: []string{"create"}, Retry: []time.Duration{time.Minute, time.Minute}}))
	must(q.Create(ctx, "p", "parcel", nil))
	handler := func(_ context.Context, d *quorder.Delivery) error {
		if d.Then(quorder.SendOp(d.ID, "scan", nil)); d.Attempt == 1 {
			panic("oops")
		} else if d.Attempt == 2 {
			runtime.Goexit()
		}
		return nil
	}
	is(t, q.Consume(ctx, "c", handler, quorder.WithWait(0)), nil)
	equal(t, all(q.FailedEvents(ctx, "c"))[0].Error[:11], "panic: oops")
	node.Advance(time.Minute)
	is(t, q.Consume(ctx, "c", handler, quorder.WithWait(0)), nil)
	equal(t, all(q.FailedEvents(ctx, "c"))[0].Attempts, 2)
	node.Advance(time.Minute)
	is(t, q.Consume(ctx, "c", handler, quorder.WithWait(0)), nil)
	equal(t, must(q.Get(ctx, "p")).Version, 2)
}

func TestCancellationReleasesUnfinishedEvents(t *testing.T) {
	_, q := start(t)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c"}))
	must(q.AtomicBatch(ctx, []quorder.Operation{quorder.CreateOp("p", "parcel", nil), quorder.SendOp("p", "scan", nil)}))
	working, cancel := context.WithCancel(ctx)
	defer cancel()
	is(t, q.Consume(working, "c", func(ctx context.Context, d *quorder.Delivery) error {
		if d.Version == 2 {
			cancel()
		}
		return ctx.Err()
	}), context.Canceled)
	consumer := must(q.GetConsumer(ctx, "c"))
	equal(t, []int{consumer.Lag, consumer.Parked, len(consumer.Leases)}, []int{1, 0, 0})
}

func TestCloseEndsAWaitingWorker(t *testing.T) {
	_, q := start(t)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c"}))
	ended := make(chan error)
	go func() { ended <- q.Consume(ctx, "c", nil, quorder.WithActor("worker")) }()
	for len(must(q.GetConsumer(ctx, "c")).Waiting) == 0 {
	}
	q.Close()
	is(t, <-ended, quorder.ErrClosed)
}

func TestLoopsContinueWhenOtherCallsFillTheLimit(t *testing.T) {
	_, q := start(t)
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c"}))
	must(q.Create(ctx, "p", "parcel", nil))
	q.FillLimit()
	is(t, errOf(q.Get(ctx, "p")), quorder.ErrLocalOverloaded)
	is(t, q.Consume(ctx, "c", func(_ context.Context, d *quorder.Delivery) error {
		if d.Version == 1 {
			d.Then(quorder.SendOp(d.ID, "scan", nil))
		}
		return nil
	}, quorder.WithWait(0)), nil)
	for event, err := range q.Feed(ctx, quorder.WithFromSeq(2)) {
		equal(t, must(event, err).Name, "scan")
		break
	}
}

func TestLoopsStartDuringAnOutage(t *testing.T) {
	t.Parallel()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	q := must(quorder.New(quorder.Config{Endpoints: []string{listener.Addr().String()}, IgnoreEnvironment: true,
		Timeout: time.Millisecond, Logger: slog.New(slog.NewTextHandler(io.Discard, nil))}))
	defer q.Close()
	looping, cancel := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- q.Consume(looping, "c", nil) }()
	go q.Feed(looping)(func(_ quorder.Event, err error) bool { ended <- err; return false })
	for range 3 { // The pause between two connections is longer than the timeout of a call.
		must(listener.Accept()).Close()
	}
	cancel()
	is(t, <-ended, context.Canceled)
	is(t, <-ended, context.Canceled)
}

func TestACopiedConsumerStartsAtTheNextEvent(t *testing.T) {
	_, q := start(t)
	id := sameShard(q, 1)[0]
	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "original"}))
	old := must(q.Send(ctx, id, "scan", nil)).Seq
	listed := must(q.GetConsumer(ctx, "original"))
	equal(t, listed.StartSeq, old)

	listed.Name = "copy"
	must(q.PutConsumer(ctx, listed.ConsumerConfig))
	equal(t, must(q.GetConsumer(ctx, "copy")).Lag, 0)

	listed.Name, listed.FromSeq = "replay", listed.StartSeq
	must(q.PutConsumer(ctx, listed.ConsumerConfig))
	equal(t, must(q.GetConsumer(ctx, "replay")).Lag, 1)
}
