// The driver for Go, also over HTTP; see programs.py. Each caller is a goroutine.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"quorder.example/quorder"
)

const readOrders = 1000

var (
	ctx     = context.Background()
	address = map[string]any{"street": "Example Street 12", "city": "Sampletown", "zip": "12345"}
	events  = []string{"create", "pay", "ship", "deliver"}
	states  = []string{"CREATED", "PAID", "SHIPPED", "DELIVERED"}
)

func must[T any](value T, err error) T {
	expect(err, nil)
	return value
}

func expect[T comparable](found, expected T) {
	if found != expected {
		log.Fatalf("found %v, expected %v", found, expected)
	}
}

type order struct {
	id       string
	customer int
	articles [3]int
}

func (o order) attributes(step int) quorder.Attributes {
	switch events[step] {
	case "create":
		goods := map[string]any{}
		for line, article := range o.articles {
			goods["a-"+strconv.Itoa(article)] = line + 1
		}
		return quorder.Attributes{"customer_id": "c-" + strconv.Itoa(o.customer), "total_cents": 1999,
			"currency": "EUR", "goods": goods, "address": address}
	case "pay":
		return quorder.Attributes{"payment_id": o.id}
	case "ship":
		return quorder.Attributes{"tracking_id": o.id}
	}
	return quorder.Attributes{}
}

type store interface {
	step(o order, step int)
	read(id string, isLocal bool) (customer, city string)
}

type library struct{ *quorder.Client }

func (q library) step(o order, step int) {
	if step == 0 {
		expect(must(q.Create(ctx, o.id, "order", o.attributes(step))).To, states[step])
		return
	}
	version := quorder.WithExpectVersion(int64(step))
	expect(must(q.Send(ctx, o.id, events[step], o.attributes(step), version)).To, states[step])
}

func (q library) read(id string, isLocal bool) (customer, city string) {
	if isLocal {
		return customerAndCity(must(q.Get(ctx, id, quorder.WithLocalRead())).Attributes)
	}
	return customerAndCity(must(q.Get(ctx, id)).Attributes)
}

func customerAndCity(attributes map[string]any) (customer, city string) {
	return attributes["customer_id"].(string), attributes["address"].(map[string]any)["city"].(string)
}

type gateway struct {
	*http.Client
	orders string
}

type answer struct {
	ID, State, To string
	Version       int
	Attributes    map[string]any
}

func decode(response *http.Response) (a answer) {
	defer response.Body.Close()
	body := must(io.ReadAll(response.Body))
	if response.StatusCode >= 300 || json.Unmarshal(body, &a) != nil {
		log.Fatalf("%s: %s", response.Status, body)
	}
	return a
}

func (g gateway) step(o order, step int) {
	url, body := g.orders, map[string]any{"attributes": o.attributes(step), "request_id": events[step]}
	if step == 0 {
		body["id"], body["machine"] = o.id, "order"
	} else {
		url += "/" + o.id + "/events/" + events[step]
		body["expect_version"] = step
	}
	response := must(g.Post(url, "application/json", bytes.NewReader(must(json.Marshal(body)))))
	expect(decode(response).To, states[step])
}

func (g gateway) read(id string, isLocal bool) (customer, city string) {
	if isLocal {
		id += "?consistency=local"
	}
	return customerAndCity(decode(must(g.Get(g.orders + "/" + id))).Attributes)
}

// pgx prepares each statement when a connection first uses it.
type postgres struct {
	connections []*pgx.Conn
	pool        chan *pgx.Conn
}

func (p *postgres) resize(size int) {
	for len(p.connections) < size {
		p.connections = append(p.connections, must(pgx.Connect(ctx, "sslmode=disable")))
	}
	p.pool = make(chan *pgx.Conn, size)
	for _, connection := range p.connections[:size] {
		p.pool <- connection
	}
}

func (p *postgres) step(o order, step int) {
	connection := <-p.pool
	must(connection.Exec(ctx, "SELECT step($1, $2, $3, $4, $5, $6)",
		o.id, step, o.customer, o.articles[0], o.articles[1], o.articles[2]))
	p.pool <- connection
}

func (p *postgres) read(id string, _ bool) (customer, city string) {
	var row struct {
		id                          pgtype.UUID
		state, version, cents       int
		entered, due                pgtype.Timestamptz
		currency, payment, tracking string
		goods                       []int32
		address                     struct{ Street, City, Zip string }
	}
	connection := <-p.pool
	expect(connection.QueryRow(ctx, "SELECT * FROM orders WHERE id = md5($1)::uuid", id).Scan(
		&row.id, &row.state, &row.version, &row.entered, &row.due, &row.cents, &row.currency, &customer,
		&row.goods, &row.address, &row.payment, &row.tracking), nil)
	p.pool <- connection
	return customer, row.address.City
}

func callUntil(s store, workload string, end time.Time) (calls int) {
	for calls == 0 || time.Now().Before(end) {
		if workload != "events" {
			number := strconv.Itoa(rand.N(readOrders))
			customer, city := s.read("read-"+number, workload == "local-reads")
			expect(customer, "c-"+number)
			expect(city, "Sampletown")
			calls++
			continue
		}
		o := order{fmt.Sprintf("%016x%016x", rand.Uint64(), rand.Uint64()), rand.N(30000),
			[3]int{rand.N(333), 333 + rand.N(333), 666 + rand.N(334)}}
		for step := range events {
			s.step(o, step)
			calls++
		}
	}
	return calls
}

func open(system string) store {
	switch system {
	case "postgres":
		return &postgres{}
	case "http":
		transport := &http.Transport{MaxIdleConnsPerHost: 64}
		return gateway{&http.Client{Transport: transport}, os.Getenv("GATEWAY") + "/orders"}
	}
	return library{must(quorder.New(quorder.Config{}))}
}

func main() {
	s := open(os.Args[1])
	for {
		var workload string
		var callers, poolSize, total int
		var seconds float64
		if _, err := fmt.Scanln(&workload, &callers, &poolSize, &seconds); err != nil {
			return
		}
		if p, ok := s.(*postgres); ok {
			p.resize(poolSize)
		}
		end := time.Now().Add(time.Duration(seconds * float64(time.Second)))
		counts := make(chan int)
		for range callers {
			go func() { counts <- callUntil(s, workload, end) }()
		}
		for range callers {
			total += <-counts
		}
		fmt.Println(total)
	}
}
