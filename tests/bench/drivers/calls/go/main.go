// The driver for Go; see features/clients.py.
package main

import (
	"context"
	"fmt"
	"iter"
	"log"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"quorder.example/quorder"
)

var (
	ctx        = context.Background()
	client     = must(quorder.New(quorder.Config{}))
	attributes quorder.Attributes
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func count[T any](items []T, isExpected func(T) bool) (total int) {
	for _, item := range items {
		if isExpected(item) {
			total++
		}
	}
	return total
}

func countNew(orders iter.Seq2[quorder.Order, error]) (total int) {
	for order, err := range orders {
		if must(order, err).State == "NEW" {
			total++
		}
	}
	return total
}

func batch(machine string, ids []string, size int) (created int) {
	for group := range slices.Chunk(ids, size) {
		var operations []quorder.Operation
		for _, id := range group {
			operations = append(operations, quorder.CreateOp(id, machine, attributes))
		}
		created += count(must(client.Batch(ctx, operations)), func(one quorder.Result) bool { return one.Err == nil })
	}
	return created
}

func feed(machine string, ids []string, fromSeq int) (seen int) {
	for event, err := range client.Feed(ctx, quorder.WithFromSeq(int64(fromSeq)), quorder.WithMachines(machine)) {
		if must(event, err).ID != ids[seen] {
			break
		}
		if seen++; seen == len(ids) {
			break
		}
	}
	return seen
}

func consume(name string, idleMs int) int {
	var seen atomic.Int64
	check(client.Consume(ctx, name, func(context.Context, *quorder.Delivery) error {
		seen.Add(1)
		return nil
	}, quorder.WithWait(time.Duration(idleMs)*time.Millisecond)))
	return int(seen.Load())
}

func work(machine string, concurrency int) int {
	var seen atomic.Int64
	check(client.Work(ctx, machine, "NEW", "pack", func(context.Context, *quorder.Job) (quorder.Attributes, error) {
		seen.Add(1)
		return nil, nil
	}, quorder.WithDone("ship"), quorder.WithConcurrency(concurrency), quorder.WithWait(0), quorder.WithoutWaitForRetries()))
	return int(seen.Load())
}

func run(operation, name string, ids []string, argument string) int {
	switch operation {
	case "load":
		attributes = must(client.Get(ctx, name)).Attributes
		return 1
	case "create":
		return count(ids, func(id string) bool { return must(client.Create(ctx, id, name, attributes)).To == "NEW" })
	case "send":
		return count(ids, func(id string) bool {
			return must(client.Send(ctx, id, "pay", quorder.Attributes{"payment": id})).To == "PAID"
		})
	case "get":
		return count(ids, func(id string) bool { return must(client.Get(ctx, id)).Attributes["customer"] == id })
	case "list":
		return countNew(client.Orders(ctx, name))
	case "search":
		return count(ids, func(id string) bool {
			return countNew(client.Orders(ctx, name, quorder.WithMatch(quorder.Attributes{argument: id}))) == 1
		})
	case "batch":
		return batch(name, ids, must(strconv.Atoi(argument)))
	case "feed":
		return feed(name, ids, must(strconv.Atoi(argument)))
	case "consume":
		return consume(name, must(strconv.Atoi(argument)))
	case "work":
		return work(name, must(strconv.Atoi(argument)))
	}
	panic("unknown operation " + operation)
}

func main() {
	for {
		var operation, name, argument string
		var size int
		if _, err := fmt.Scanln(&operation, &name, &size, &argument); err != nil {
			return
		}
		ids := make([]string, size)
		for number := range ids {
			ids[number] = name + "-" + strconv.Itoa(number)
		}
		fmt.Println(run(operation, name, ids, argument))
	}
}
