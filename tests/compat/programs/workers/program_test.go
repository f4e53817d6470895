// Does what program.py does.
package program

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"program/machines"
	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
)

func handle(ctx context.Context, job *quorder.Job) (_ quorder.Attributes, err error) {
	if job.Order.ID == "l-1" {
		_, err = job.Send(ctx, "give", quorder.Attributes{"cents": 1})
	} else if job.Order.Version == 2 || job.Lost() {
		err = errors.New("torn")
	}
	return quorder.Attributes{"cents": 2}, err
}

func TestProgram(t *testing.T) {
	ctx, node := context.Background(), quordertest.Start(t, "loan@1.yaml", "loan@2.yaml", "loan@3.yaml")
	q, _ := quorder.New(quorder.Config{Endpoints: []string{node.Address}})
	defer q.Close()
	ids := []string{"l-1", "l-2"}
	for _, id := range ids {
		q.Create(ctx, id, "kit.loan", quorder.Attributes{"reader": "eva", "size": "S"}, quorder.WithMachineVersion(1))
	}
	found := []any{q.Work(ctx, "kit.loan", "HELD", "lend", handle, quorder.WithDone("give"), quorder.WithFailed("hold"),
		quorder.WithHeartbeat("renew"), quorder.WithConcurrency(2), quorder.WithActor("ann"), quorder.WithWait(0),
		quorder.WithMatch(quorder.Attributes{"reader": "eva"}), quorder.WithAttributes(quorder.Attributes{"place": "top"}))}
	for _, id := range ids {
		one, _ := machines.NewKitLoanClient(q).Get(ctx, id)
		found = append(found, one.State, one.Version, *one.Attributes.Total, *one.Attributes.Size, *one.Attributes.Shelf)
	}
	if fmt.Sprint(found) != "[<nil> HOME 3 1 SMALL top HOME 5 2 SMALL top]" {
		t.Error(found)
	}
}
