// Uses stock levels, cluster ids and generated operations.
package program

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"program/machines"
	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
)

func TestProgram(t *testing.T) {
	ctx, node := context.Background(), quordertest.Start(t, "basket.yaml")
	q, _ := quorder.New(quorder.Config{Endpoints: []string{node.Address}})
	other, _ := quorder.New(quorder.Config{Endpoints: []string{node.Address}, Cluster: "other"})
	defer q.Close()
	defer other.Close()
	q.PutResource(ctx, "ware", "mug", 9)
	// Orders outlive programs, so the stored form of a Go value must never change.
	values := map[string]any{"span": time.Second, "span_ms": time.Second, "own": slog.LevelWarn}
	goods := map[string]int64{"mug": 2}
	q.Batch(ctx, []quorder.Operation{machines.NewKitBasketClient(q).CreateOp("g-1", "c", machines.KitBasketShopNorth,
		machines.KitBasketCreateOptional{Goods: goods, Prices: goods, Address: values})})
	_, err := other.Get(ctx, "g-1")
	found := []any{errors.Is(err, quorder.ErrWrongCluster)}
	for change := range q.ResourceHistory(ctx, "ware", "mug") {
		found = append(found, change.CapacityChange)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for event := range q.Feed(ctx, quorder.WithFromSeq(1), quorder.WithResources("ware/mug")) {
		found = append(found, event.Levels["ware"]["mug"].HeldChange, event.Attributes["address"])
		break
	}
	if fmt.Sprint(found) != "[true 0 9 2 map[own:WARN span:1000000 span_ms:1000]]" {
		t.Error(found)
	}
}
