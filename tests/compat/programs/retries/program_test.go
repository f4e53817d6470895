// Does what program.py does.
package program

import (
	"context"
	"errors"
	"testing"
	"time"

	"program/machines"
	"quorder.example/quorder"
	"quorder.example/quorder/quordertest"
)

func handle(ctx context.Context, job *machines.KitLoanJob) (machines.KitLoanGiveResult, error) {
	if job.Attempt == 1 {
		return machines.KitLoanGiveResult{}, errors.New("torn")
	}
	total := *job.Order.Attributes.Total + int64(job.Attempt)
	_, err := job.Send(ctx, machines.KitLoanRenewResult{})
	return machines.KitLoanGiveResult{Total: &total}, err
}

func TestProgram(t *testing.T) {
	ctx, node := context.Background(), quordertest.Start(t, "loan@1.yaml", "loan@2.yaml", "loan@3.yaml")
	q, _ := quorder.New(quorder.Config{Endpoints: []string{node.Address}})
	defer q.Close()
	q.Create(ctx, "l-1", "kit.loan", quorder.Attributes{"total": 950}, quorder.WithMachineVersion(2))
	loans := machines.NewKitLoanClient(q)
	err := loans.WorkThenGive(ctx, "KEPT", "lend", handle, quorder.WithFailed("hold"),
		quorder.WithRetry(time.Millisecond), quorder.WithWait(0))
	if found, _ := loans.Get(ctx, "l-1"); err != nil || found.Version != 6 || *found.Attributes.Total != 952 {
		t.Error(err, found)
	}
}
