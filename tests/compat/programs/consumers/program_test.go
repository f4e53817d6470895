// Uses the Go client, its test node and generated code.
package program

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"program/machines"
	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestProgram(t *testing.T) {
	same := func(wanted string, found ...any) {
		t.Helper()
		if text := fmt.Sprintln(found...); text != wanted+"\n" {
			t.Errorf("%q, not %q", text, wanted)
		}
	}
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	ctx, node := context.Background(), quordertest.StartAt(t, start, "basket.yaml")
	q := must(quorder.New(quorder.Config{Endpoints: []string{node.Address}}))
	defer q.Close()
	must(q.PutResource(ctx, "ware", "mug", 3))

	baskets := machines.NewKitBasketClient(q)
	optional := machines.KitBasketCreateOptional{
		Goods: map[string]int64{"mug": 2}, Prices: map[string]int64{"mug": 950}, Due: &start}
	node.Fault(quordertest.LostAnswer)
	same("true", must(baskets.Create(ctx, "g-1", "c-1", machines.KitBasketShopNorth, optional)).Replayed)
	must(baskets.Pay(ctx, "g-1", "x", machines.KitBasketPayOptional{RemoveNote: true}, quorder.WithExpectVersion(1)))
	basket := must(baskets.Get(ctx, "g-1"))
	same("true true 1900 true", basket.Known, basket.State == machines.KitBasketStatePaid, *basket.Attributes.Cents,
		basket.Attributes.Due.Equal(start))

	_, err := baskets.Create(ctx, "g-2", "c-2", machines.KitBasketShopSouth, optional)
	var refusal *quorder.Error
	same("true true true", errors.Is(err, quorder.ErrRefused), errors.Is(err, quorder.ErrInsufficient),
		errors.As(err, &refusal))
	results := must(q.Batch(ctx, []quorder.Operation{
		quorder.CreateOp("g-2", "kit.basket", quorder.Attributes{"customer": "c-2", "shop": "SOUTH"}),
		quorder.SendOp("g-2", "send", nil)}))
	same("OPEN true", results[0].Receipt.To, errors.Is(results[1].Err, quorder.ErrInvalidTransition))
	for order, err := range q.Orders(ctx, "kit.basket", quorder.WithMatch(quorder.Attributes{"payments": "x"})) {
		same("g-1 <nil>", order.ID, err)
	}

	must(q.PutConsumer(ctx, quorder.ConsumerConfig{Name: "sender", Enters: []string{"PAID"}, FromSeq: 1,
		Include: []string{"cents"}, Concurrency: 2}))
	same("<nil>", q.Consume(ctx, "sender", func(_ context.Context, d *quorder.Delivery) error {
		same("pay 1 map[cents:1900]", d.Name, d.Attempt, d.Order.Attributes)
		d.Then(quorder.SendOp(d.ID, "send", nil))
		return nil
	}, quorder.WithWait(200*time.Millisecond)))
	same("[customer]", must(q.Forget(ctx, "g-1", "why")).Erased)
	same("2", node.Advance(3*time.Hour).Fired)
	same("map[LAPSED:1 SENT:1]", must(q.Count(ctx, "kit.basket")).States)

	var names []string
	for event, err := range q.Feed(ctx, quorder.WithFromSeq(1), quorder.WithIDs("g-2")) {
		if names = append(names, must(event, err).Name); event.To == "LAPSED" {
			break
		}
	}
	same("[create remind lapse]", names)
	var ping struct {
		At time.Time `json:"at"`
	}
	err = q.Call(ctx, "ping", nil, &ping)
	same("<nil> true", err, ping.At.Equal(node.Now()))
}
