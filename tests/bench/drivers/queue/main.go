// The driver of tests/bench/queues: `queue quorder|postgres WORKERS` drains the queue, and prints the
// number of jobs, the seconds, and its CPU seconds. The environment has the addresses.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"quorder.example/quorder"
)

const (
	leaseSQL = `UPDATE jobs SET state = 'COOKING', attempt = attempt + 1, deadline = now() + interval '1 hour'
		WHERE id = (SELECT id FROM jobs WHERE state = 'PLACED' AND run_at <= now()
			ORDER BY run_at, id LIMIT 1 FOR UPDATE SKIP LOCKED)
		RETURNING id, attempt, attributes`
	finishSQL = `UPDATE jobs SET state = 'SERVED', deadline = NULL
		WHERE id = $1 AND attempt = $2 AND state = 'COOKING'`
)

var (
	ctx     = context.Background()
	handled atomic.Int64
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

func handle(attributes map[string]any) {
	if attributes["kitchen"] != "open" {
		log.Fatalf("unexpected attributes %v", attributes)
	}
	handled.Add(1)
}

// A worker is already connected, and returns when the queue is empty.
type worker func()

func quorderWorker() worker {
	client := must(quorder.New(quorder.Config{}))
	must(client.Count(ctx, "food")) // Connects to the leader.
	handler := func(_ context.Context, job *quorder.Job) (quorder.Attributes, error) {
		handle(job.Order.Attributes)
		return nil, nil
	}
	return func() {
		check(client.Work(ctx, "food", "PLACED", "cook", handler,
			quorder.WithDone("serve"), quorder.WithFailed("give_back"), quorder.WithWait(0)))
	}
}

func postgresWorker() worker {
	connection := must(pgx.Connect(ctx, "sslmode=disable"))
	must(connection.Prepare(ctx, "lease", leaseSQL))
	must(connection.Prepare(ctx, "finish", finishSQL))
	return func() {
		for {
			var id, attempt int64
			var attributes map[string]any
			err := connection.QueryRow(ctx, "lease").Scan(&id, &attempt, &attributes)
			if errors.Is(err, pgx.ErrNoRows) {
				return
			}
			check(err)
			handle(attributes)
			if must(connection.Exec(ctx, "finish", id, attempt)).RowsAffected() != 1 {
				log.Fatalf("job %d has lost its lease", id)
			}
		}
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func main() {
	connect := map[string]func() worker{"quorder": quorderWorker, "postgres": postgresWorker}[os.Args[1]]
	workers := make([]worker, must(strconv.Atoi(os.Args[2])))
	for i := range workers {
		workers[i] = connect()
	}
	began, cpuBefore := time.Now(), cpuTime()
	var running sync.WaitGroup
	for _, work := range workers {
		running.Add(1)
		go func() {
			defer running.Done()
			work()
		}()
	}
	running.Wait()
	fmt.Println(handled.Load(), time.Since(began).Seconds(), (cpuTime() - cpuBefore).Seconds())
}
