// Pace prints the commands per second of one program, like tests/bench/clients/pace.c for libquorder.
//
//	pace ENDPOINTS CALLS SECONDS NAME
//
// It switches CALLS orders back and forth between two states. Each order has one command in flight.
// The ids of the orders begin with NAME.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"quorder.example/quorder"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// walk returns the number of its commands.
func walk(ctx context.Context, q *quorder.Client, id string, until time.Time) int64 {
	version := must(q.Create(ctx, id, "toggle", nil)).Version
	for time.Now().Before(until) {
		event := [2]string{"back", "go"}[version%2]
		version = must(q.Send(ctx, id, event, nil, quorder.WithExpectVersion(version))).Version
	}
	return version
}

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: pace ENDPOINTS CALLS SECONDS NAME")
	}
	q := must(quorder.New(quorder.Config{Endpoints: os.Args[1:2]}))
	defer q.Close()
	calls, begin := must(strconv.Atoi(os.Args[2])), time.Now()
	until := begin.Add(must(time.ParseDuration(os.Args[3] + "s")))
	counts := make(chan int64)
	for i := range calls {
		go func() { counts <- walk(context.Background(), q, fmt.Sprintf("%s-%d", os.Args[4], i), until) }()
	}
	var total int64
	for range calls {
		total += <-counts
	}
	fmt.Printf("%.0f\n", float64(total)/time.Since(begin).Seconds())
}
