// First moves an order of cluster/definitions/order.yaml. A second run is harmless.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"quorder.example/quorder"
)

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context) error {
	q, err := quorder.New(quorder.Config{}) // Connects to QUORDER_ENDPOINTS.
	if err != nil {
		return err
	}
	defer q.Close()

	cart := quorder.Attributes{"customer_id": "c-7", "total_cents": 1999, "currency": "EUR"}
	if _, err := q.Create(ctx, "o-7", "order", cart, quorder.WithRequestID("checkout")); err != nil {
		return err
	}
	payment := quorder.Attributes{"payment_id": "p-7"}
	if _, err := q.Send(ctx, "o-7", "pay", payment, quorder.WithRequestID("p-7")); err != nil {
		return err
	}

	_, err = q.Send(ctx, "o-7", "deliver", nil)
	if refusal, ok := errors.AsType[*quorder.Error](err); ok && refusal.Code == quorder.ErrInvalidTransition {
		fmt.Println("not yet; the order accepts", refusal.Allowed)
	} else if err != nil {
		return err
	}

	for event, err := range q.History(ctx, "o-7") {
		if err != nil {
			return err
		}
		fmt.Println(event.Version, event.Name, event.To)
	}
	return nil
}
