// Shop is the backend of a small shop: checkout with stock, the webhook of a payment provider, and
// workers. It keeps no state, so you can run several instances. Every request can be repeated, on
// any instance. See cluster/examples/README.md.
//
//	PAYMENT_SECRET=secret go run ./examples/shop 8000
package main

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"quorder.example/quorder"
)

var prices = map[string]int{"mug": 1999, "tea": 450} // In cents.

var (
	errInvalid   = errors.New("invalid request")
	errSignature = errors.New("wrong signature")
)

type shop struct {
	q      *quorder.Client
	secret []byte
}

func (s shop) showOrder(r *http.Request, _ []byte) (any, error) {
	order, err := s.q.Get(r.Context(), r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	order.Attributes["id"], order.Attributes["state"] = order.ID, order.State
	return order.Attributes, nil
}

// placeOrder creates the order, which reserves the goods for half an hour. The browser chooses the
// order's id, so a second click changes nothing.
func (s shop) placeOrder(r *http.Request, body []byte) (any, error) {
	var cart struct {
		CustomerID string         `json:"customer_id"`
		Goods      map[string]int `json:"goods"`
	}
	if json.Unmarshal(body, &cart) != nil || cart.CustomerID == "" || len(cart.Goods) == 0 {
		return nil, fmt.Errorf("%w: it needs customer_id and goods", errInvalid)
	}
	total := 0
	for name, count := range cart.Goods {
		if prices[name] == 0 {
			return nil, fmt.Errorf("%w: unknown product %q", errInvalid, name)
		}
		total += prices[name] * count
	}
	attributes := quorder.Attributes{"customer_id": cart.CustomerID, "goods": cart.Goods, "total_cents": total}
	if _, err := s.q.Create(r.Context(), r.PathValue("id"), "purchase", attributes, quorder.WithRequestID("checkout")); err != nil {
		return nil, err
	}
	return s.showOrder(r, nil)
}

// receivePayment handles the provider's webhook. The provider repeats its message until it gets
// status 200, but only the first message has an effect.
func (s shop) receivePayment(r *http.Request, body []byte) (any, error) {
	mac := hmac.New(sha256.New, s.secret)
	mac.Write(body)
	if !hmac.Equal([]byte(r.Header.Get("X-Signature")), hex.AppendEncode(nil, mac.Sum(nil))) {
		return nil, errSignature
	}
	var payment struct {
		Order string `json:"order_id"`
		ID    string `json:"payment_id"`
	}
	if json.Unmarshal(body, &payment) != nil || payment.Order == "" || payment.ID == "" {
		return nil, fmt.Errorf("%w: it needs order_id and payment_id", errInvalid)
	}
	once := quorder.WithRequestID(payment.ID)
	_, err := s.q.Send(r.Context(), payment.Order, "pay", quorder.Attributes{"payment_id": payment.ID}, once)
	if errors.Is(err, quorder.ErrInvalidTransition) { // Paid twice or too late: refund the money.
		refund := quorder.Attributes{"about": payment.Order, "payment_id": payment.ID}
		_, err = s.q.Create(r.Context(), "refund-"+payment.ID, "refund", refund, once)
	}
	return struct{}{}, err
}

// serve turns the result of an action into an HTTP response.
func serve(action func(*http.Request, []byte) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var result any
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		if err != nil {
			err = fmt.Errorf("%w: %v", errInvalid, err)
		} else {
			result, err = action(r, body)
		}
		status := http.StatusOK
		if err != nil {
			status, result = failure(err)
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(result)
	}
}

func failure(err error) (status int, body map[string]any) {
	var e *quorder.Error
	switch {
	case errors.Is(err, errInvalid):
		return http.StatusBadRequest, map[string]any{"error": err.Error()}
	case errors.Is(err, errSignature):
		return http.StatusUnauthorized, map[string]any{"error": err.Error()}
	case !errors.As(err, &e) || e.Outcome != quorder.ErrRefused: // For example, no node responds.
		return http.StatusServiceUnavailable, map[string]any{"error": "please retry the request"}
	case e.Code == quorder.ErrNotFound:
		return http.StatusNotFound, map[string]any{"error": e.Message, "code": e.Code}
	}
	return http.StatusConflict, map[string]any{"error": e.Message, "code": e.Code} // For example, sold out.
}

// The jobs stand for calls to other services. A job can run twice, for example if its worker was
// killed, so each call has an idempotency key that names its step of the business.
func pack(_ context.Context, job *quorder.Job) (quorder.Attributes, error) {
	fmt.Printf("buy a label (key %s.label)\n", job.Order.ID)
	return quorder.Attributes{"tracking_id": "t-" + job.Order.ID}, nil
}

// payBack's key names the payment, because the refund can have another id after a restore.
func payBack(_ context.Context, job *quorder.Job) (quorder.Attributes, error) {
	paymentID := job.Order.Attributes["payment_id"]
	fmt.Printf("pay back %s (key %s.refund)\n", paymentID, paymentID)
	return nil, nil
}

func write(_ context.Context, job *quorder.Job) (quorder.Attributes, error) {
	notice := job.Order.Attributes
	fmt.Printf("to %s: your order %s is %s (key %s)\n", notice["to"], notice["about"], notice["text"], job.Order.ID)
	return nil, nil
}

func main() {
	secret := os.Getenv("PAYMENT_SECRET")
	if len(os.Args) != 2 || secret == "" {
		log.Fatal("usage: PAYMENT_SECRET=SECRET shop PORT")
	}
	q, err := quorder.New(quorder.Config{}) // Connects to QUORDER_ENDPOINTS.
	if err != nil {
		log.Fatal(err)
	}
	defer q.Close()
	s := shop{q, []byte(secret)}
	stopping, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var workers sync.WaitGroup
	defer workers.Wait() // The workers finish their jobs.
	work := func(machine, state, event string, job quorder.JobHandler, done, failed string) {
		defer workers.Done()
		err := q.Work(stopping, machine, state, event, job, quorder.WithDone(done), quorder.WithFailed(failed))
		if stopping.Err() == nil {
			log.Fatal(err) // Only a mistake ends a worker, such as a missing definition.
		}
	}
	workers.Add(3)
	go work("purchase", "PAID", "pack", pack, "ship", "give_back")
	go work("refund", "DUE", "take", payBack, "paid", "give_back")
	go work("notice", "DUE", "take", write, "sent", "failed")

	mux := http.NewServeMux()
	mux.Handle("GET /orders/{id}", serve(s.showOrder))
	mux.Handle("PUT /orders/{id}", serve(s.placeOrder))
	mux.Handle("POST /payments", serve(s.receivePayment))
	server := &http.Server{Addr: "127.0.0.1:" + os.Args[1], Handler: mux, ReadTimeout: time.Minute}
	context.AfterFunc(stopping, func() { _ = server.Close() })
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		log.Fatal(err)
	}
}
