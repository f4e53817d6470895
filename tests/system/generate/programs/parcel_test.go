package service

import (
	"context"
	"testing"
	"time"

	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
	"service/machines"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestParcel(t *testing.T) {
	check := func(ok bool, about any) {
		t.Helper()
		if !ok {
			t.Errorf("unexpected: %+v", about)
		}
	}
	ctx, node := context.Background(), quordertest.Start(t, "parcel.yaml", "parcel@2.yaml", "enums.yaml",
		"till.yaml", "till@2.yaml", "till@3.yaml")
	parcels, first := machines.NewParcelClient(node.Client), quorder.WithMachineVersion(1)
	due := time.UnixMicro(1800000000000001)
	must(parcels.Create(ctx, "p-1", 1<<53+1, "Ida", machines.ParcelCreateOptional{
		Size: machines.Ptr(machines.ParcelSizeXLarge), Due: &due, Weight: machines.Ptr(2.0),
		Fragile: machines.Ptr(false), Goods: map[string]int64{"mug": 2}, Prices: map[string]int64{"mug": 0},
		Labels: []any{"a"}, Address: map[string]any{"zip": 1}, Reason: machines.Ptr("gift")}, first))
	note := machines.ParcelNoteOptional{RemoveReason: true}
	must(parcels.Note(ctx, "p-1", note, quorder.WithRequestID("r-1")))
	check(must(parcels.Note(ctx, "p-1", note, quorder.WithRequestID("r-1"))).Replayed, "no repeat")
	_, err := parcels.Ship(ctx, "p-1", "t-1", quorder.WithExpectVersion(1))
	check(err != nil, "no conflict")
	node.Advance(30 * time.Minute)
	order := must(parcels.Get(ctx, "p-1"))
	a := order.Attributes
	check(order.State == machines.ParcelStateExpired && a.Cents == 1<<53+1 && a.Due.Equal(due), order)
	check(a.Reason == nil && *a.Weight == 2 && !*a.Fragile && *a.Size == "x-large" && *a.Reminders == 1, a)
	check(a.Goods["mug"] == 2 && len(a.Prices) == 1 && a.Labels[0] == "a" && len(a.Address) == 1, a)
	must(node.Client.Forget(ctx, "p-1", "asked"))
	order = must(parcels.Get(ctx, "p-1"))
	check(order.Known && order.Attributes.Recipient == nil, order)

	// Operations of two machines. Each keeps the values that it was built with.
	var checkout []quorder.Operation
	weight := 0.0
	for _, id := range []string{"b-1", "b-2"} {
		weight++
		checkout = append(checkout, parcels.CreateOp(id, 1, "Ida", machines.ParcelCreateOptional{Weight: &weight}, first))
	}
	enums := machines.NewEnumsClient(node.Client)
	checkout = append(checkout, enums.CreateOp("e-1", machines.EnumsCreateOptional_2{}), parcels.ShipOp("b-1", "t-2"))
	must(node.Client.PutConsumer(ctx, quorder.ConsumerConfig{Name: "c", Enters: []string{"SENT"}}))
	must(node.Client.AtomicBatch(ctx, checkout))
	order = must(parcels.Get(ctx, "b-1"))
	check(order.State == machines.ParcelStateSent && *order.Attributes.Weight == 1, order)
	err = node.Client.Consume(ctx, "c", func(_ context.Context, d *quorder.Delivery) error {
		d.Then(enums.GoOp("e-1"))
		return nil
	}, quorder.WithWait(0))
	check(err == nil && must(enums.Get(ctx, "e-1")).State == machines.EnumsStateB, err)

	must(node.Client.Create(ctx, "t-1", "till", quorder.Attributes{"cents": 7, "kg": 2, "size": "S"}, first))
	must(node.Client.Send(ctx, "t-1", "end", nil))
	till := must(machines.NewTillClient(node.Client).Get(ctx, "t-1"))
	check(till.State == machines.TillStateClosed && till.Attributes.Total == 7 && till.Attributes.Grams == nil, till)
	check(*till.Attributes.Size == machines.TillSizeSmall && till.Raw.State == "DONE" && len(till.Raw.Attributes) == 3, till)

	later := func(id, name, value, event string) machines.Parcel {
		must(node.Client.Create(ctx, id, "parcel", quorder.Attributes{"recipient": "Ida", "cents": 1, name: value}))
		if event != "" {
			must(node.Client.Send(ctx, id, event, nil))
		}
		return must(parcels.Get(ctx, id))
	}
	order = later("fits", "colour", "red", "")
	check(order.State == machines.ParcelStateNew && order.Raw.Attributes["colour"] == "red", order)
	for _, order := range []machines.Parcel{later("state", "colour", "red", "lose"), later("has", "colour", "red", "ship"),
		later("enum", "size", "HUGE", ""), later("type", "weight", "2 kg", "")} {
		check(!order.Known && order.State == "" && order.Raw.State != "" && len(order.Raw.Attributes) == 3, order)
	}
	err = parcels.WorkThenNote(ctx, machines.ParcelStateNew, "ship",
		func(_ context.Context, job *machines.ParcelJob) (machines.ParcelNoteResult, error) {
			check(false, job.Order)
			return machines.ParcelNoteResult{}, nil
		}, quorder.WithFailed("lose"), quorder.WithConcurrency(3), quorder.WithWait(0))
	check(err == nil && must(parcels.Get(ctx, "fits")).Raw.State == "LOST", err)
}
