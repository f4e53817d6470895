package quorder_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vmihailenco/msgpack/v5"

	"quorder.example/quorder"
)

// These tests cover the parts of Work that are special to Go. tests/system/clients/work_test.py has
// the scenarios that all clients share.

const food = `
machine: food
version: 1
initial: PLACED
attributes: {tray: {type: string}}
states:
  PLACED:  {}
  COOKING: {timeout: {after: 10m, event: give_back}}
  SERVED:  {final: true}
  SPOILT:  {final: true}
events:
  cook:      {from: PLACED, to: COOKING}
  note:      {from: COOKING, accepts: [tray]}
  serve:     {from: COOKING, to: SERVED, accepts: [tray]}
  spoil:     {from: COOKING, to: SPOILT}
  give_back: {from: COOKING, to: PLACED}
`

// kitchen returns a client of a node with the orders f-0, f-1 and so on.
func kitchen(t *testing.T, count int) *quorder.Client {
	_, q := start(t)
	must(q.PutMachine(ctx, food))
	for i := range count {
		must(q.Create(ctx, fmt.Sprint("f-", i), "food", nil))
	}
	return q
}

func cook(ctx context.Context, q *quorder.Client, handler quorder.JobHandler, options ...quorder.Option) error {
	return q.Work(ctx, "food", "PLACED", "cook", handler, append(options, quorder.WithDone("serve"), quorder.WithFailed("spoil"))...)
}

func TestShutdownDoesNotEndTheContextOfAJob(t *testing.T) {
	q := kitchen(t, 2)
	type key struct{}
	stopping, stop := context.WithCancel(context.WithValue(ctx, key{}, "t-1"))
	defer stop()
	is(t, cook(stopping, q, func(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {
		stop()
		_, err := job.Send(ctx, "note", nil)
		return quorder.Attributes{"tray": ctx.Value(key{})}, errors.Join(err, ctx.Err())
	}), context.Canceled)
	equal(t, must(q.Get(ctx, "f-0")).Attributes, quorder.Attributes{"tray": "t-1"})
	equal(t, must(q.Get(ctx, "f-1")).Version, 1)
}

func TestCloseEndsTheContextOfAJobAndDoesNotWait(t *testing.T) {
	q := kitchen(t, 1)
	returned, cause := make(chan struct{}), make(chan error)
	is(t, cook(ctx, q, func(ctx context.Context, _ *quorder.Job) (quorder.Attributes, error) {
		_ = q.Close()
		<-returned
		cause <- context.Cause(ctx)
		return nil, nil
	}), quorder.ErrClosed)
	close(returned)
	is(t, <-cause, quorder.ErrVersionConflict)
}

func TestAPanicGoexitOrInvalidResultFailsTheJob(t *testing.T) {
	q := kitchen(t, 3)
	stopping, stop := context.WithCancel(ctx)
	defer stop()
	is(t, cook(stopping, q, func(_ context.Context, job *quorder.Job) (quorder.Attributes, error) {
		switch job.Order.ID {
		case "f-0":
			panic("oops")
		case "f-1":
			runtime.Goexit()
		}
		stop()
		return quorder.Attributes{"tray": make(chan int)}, nil
	}, quorder.WithConcurrency(3)), context.Canceled)
	for i, want := range []string{"panic: oops", "runtime.Goexit", "`attributes` is invalid"} {
		if e := all(q.History(ctx, fmt.Sprint("f-", i)))[2]; e.Name != "spoil" || !strings.Contains(e.Reason, want) {
			t.Errorf("got %+v, want the reason %q", e, want)
		}
	}
}

func TestAJobSendsFromManyGoroutines(t *testing.T) {
	q := kitchen(t, 1)
	const senders = 8
	is(t, cook(ctx, q, func(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {
		var group sync.WaitGroup
		for i := range senders {
			group.Go(func() {
				is(t, errOf(job.Send(ctx, "note", quorder.Attributes{"tray": fmt.Sprint(i)})), nil)
			})
		}
		group.Wait()
		return nil, nil
	}, quorder.WithWait(0)), nil)
	order := must(q.Get(ctx, "f-0"))
	equal(t, order.State, "SERVED")
	equal(t, order.Version, senders+3)
}

func TestTheSendOfAJobHasTheOptionsOfTheClient(t *testing.T) {
	q := kitchen(t, 1)
	var replayed []bool
	once := quorder.WithRequestID("once")
	is(t, cook(ctx, q, func(own context.Context, job *quorder.Job) (quorder.Attributes, error) {
		replayed = append(replayed, must(job.Send(own, "note", quorder.Attributes{"tray": "a"}, once)).Replayed)
		is(t, errOf(job.Send(own, "note", quorder.Attributes{"tray": "b"}, once)), quorder.ErrRequestIDReused)
		for _, o := range []quorder.Option{quorder.WithExpectState("PLACED"), quorder.WithExpectVersion(1), quorder.WithExpectVersion(99)} {
			is(t, errOf(job.Send(own, "note", nil, o)), quorder.ErrVersionConflict)
		}
		canceled, cancel := context.WithCancel(own)
		cancel()
		is(t, errOf(job.Send(canceled, "note", nil)), context.Canceled, quorder.ErrFailed)
		equal(t, job.Lost(), false)
		if len(replayed) == 1 {
			must(q.Send(ctx, "f-0", "give_back", nil))
			is(t, errOf(job.Send(own, "note", nil)), quorder.ErrVersionConflict, quorder.ErrRefused)
			is(t, own.Err(), context.Canceled)
		}
		return nil, own.Err()
	}, quorder.WithWait(0)), nil)
	equal(t, replayed, []bool{false, true})
	equal(t, must(q.Get(ctx, "f-0")).State, "SERVED")
}

func TestARenameKeepsTheLeaseOfAHandlerThatModifiesItsOrder(t *testing.T) {
	_, q := start(t)
	first := strings.Replace(food, "{tray:", "{sides: {type: list}, tray:", 1)
	must(q.PutMachine(ctx, first))
	must(q.Create(ctx, "f-0", "food", quorder.Attributes{"sides": []string{"rice"}}))
	second := strings.NewReplacer("version: 1", "version: 2", "sides", "extras").Replace(first)
	must(q.PutMachine(ctx, second+"migrate: {attributes: {sides: extras}}"))
	is(t, cook(ctx, q, func(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {
		job.Order.Attributes["sides"].([]any)[0] = "beans"
		migration := map[string]any{"id": "f-0", "machine_version": 2, "migration": true, "reason": "rename"}
		return nil, q.Call(ctx, "order.amend", migration, nil)
	}, quorder.WithWait(0)), nil)
	order := must(q.Get(ctx, "f-0"))
	equal(t, order.State, "SERVED")
	equal(t, order.Attributes, quorder.Attributes{"extras": []any{"rice"}})
}

func TestWorkRejectsInvalidOptionsBeforeItTakesAnOrder(t *testing.T) {
	q := kitchen(t, 1)
	handler := func(context.Context, *quorder.Job) (quorder.Attributes, error) { return nil, nil }
	for _, o := range []quorder.Option{
		quorder.WithConcurrency(0), quorder.WithLimit(2),
		quorder.WithRetry(-time.Second), quorder.WithRetry(8 * 24 * time.Hour), quorder.WithRetry(make([]time.Duration, 21)...),
	} {
		is(t, cook(ctx, q, handler, o), quorder.ErrBadRequest)
	}
	is(t, cook(ctx, q, nil), quorder.ErrBadRequest)
	equal(t, must(q.Get(ctx, "f-0")).Version, 1)
}

// simulate returns the client of a simulated node, which calls answer for each request.
func simulate(t *testing.T, answer func(method string) map[string]any) *quorder.Client {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	q := must(quorder.New(quorder.Config{Endpoints: []string{listener.Addr().String()}, IgnoreEnvironment: true}))
	t.Cleanup(func() { _ = q.Close() })
	socket := must(listener.Accept())
	go func() {
		defer socket.Close()
		input, output := msgpack.NewDecoder(socket), msgpack.NewEncoder(socket)
		for {
			request, err := input.DecodeSlice()
			if err != nil || output.Encode([]any{1, request[1], nil, answer(request[2].(string))}) != nil {
				return
			}
		}
	}()
	return q
}

// A real cluster reports an early epoch only for a moment, before its first log entry.
func TestAJobKeepsItsLeaseIfTheFirstHelloHadAnEarlyEpoch(t *testing.T) {
	t.Parallel()
	for _, epochs := range [][2]int{{0, 7}, {1, 7}, {1, 1}} {
		epoch := epochs[0]
		orders := []map[string]any{{"id": "f-1", "state": "COOKING", "version": 2}}
		var hellos, events atomic.Int64
		q := simulate(t, func(method string) (result map[string]any) {
			switch method {
			case "hello":
				hellos.Add(1)
				return map[string]any{"protocol": 1, "cluster_id": "c", "epoch": epoch}
			case "order.take":
				result, orders = map[string]any{"orders": orders}, nil
				return result
			case "order.transition":
				events.Add(1)
			}
			epoch = epochs[1]
			if method == "machine.get" {
				return map[string]any{"events": []string{"cook", "serve", "spoil"}}
			}
			return map[string]any{"from": "COOKING", "to": "SERVED", "version": 3}
		})
		is(t, cook(ctx, q, func(context.Context, *quorder.Job) (quorder.Attributes, error) {
			// The client sends the second hello only after it has read the answer to the first.
			for before := hellos.Load(); hellos.Load() < before+2; {
				is(t, q.Call(ctx, "ping", nil, nil), nil)
			}
			return nil, nil
		}, quorder.WithWait(0)), nil)
		equal(t, events.Load(), 1)
	}
}
