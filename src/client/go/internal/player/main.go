// Player makes calls for the tests that all clients share. See src/client/scenarios.md.
//
//	player ENDPOINTS COPY_MS CALL_MS
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"maps"
	"os"
	"sync"
	"time"

	"quorder.example/quorder"
)

type object = map[string]any

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: player ENDPOINTS COPY_MS CALL_MS")
	}
	client := must(quorder.New(quorder.Config{
		Endpoints:      os.Args[1:2],
		AttemptTimeout: must(time.ParseDuration(os.Args[2] + "ms")),
		Timeout:        must(time.ParseDuration(os.Args[3] + "ms")),
	}))
	input := json.NewDecoder(os.Stdin)
	input.UseNumber()
	output := log.New(os.Stdout, "", 0) // A logger writes one line at a time.
	var calls sync.WaitGroup
	for {
		var q question
		if err := input.Decode(&q); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		calls.Go(func() {
			output.Printf("%s", must(json.Marshal(answer(client, q))))
		})
	}
	client.Close()
	calls.Wait()
}

func answer(client *quorder.Client, q question) object {
	ctx := context.Background()
	if q["call_ms"] != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, get[time.Duration](q, "call_ms"))
		defer cancel()
	}
	result := outcome(ask(ctx, client, q))
	result["n"] = q["n"]
	return result
}

// outcome returns the answer for a result or an error.
func outcome(result any, err error) object {
	answer := object{"outcome": "ok"}
	e, ok := errors.AsType[*quorder.Error](err)
	switch {
	case ok:
		maps.Copy(answer, e.Details)
		answer["outcome"], answer["code"], answer["message"] = e.Outcome, e.Code, e.Message
	case err != nil:
		answer["outcome"], answer["message"] = "failed", err.Error()
	default:
		if err := json.Unmarshal(must(json.Marshal(result)), &answer); err != nil {
			log.Fatal(err)
		}
	}
	return answer
}
