// Shop is the backend of a small shop: checkout with stock, the webhooks of a payment provider, and
// workers. It keeps no state, so you can run several instances. Every request can be repeated, on
// any instance. See cluster/examples/README.md.
//
//	PAYMENT_SECRET=secret go run ./examples/shop 8000
package main

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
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

// report is the body of the provider's webhooks.
type report struct {
	PaymentID string `json:"payment_id"`
	OrderID   string `json:"order_id"`
	RefundID  string `json:"refund_id"`
	EventID   string `json:"event_id"`
	Report    string `json:"report"`
	Cents     int64  `json:"cents"`
	Currency  string `json:"currency"`
}

// webhook passes signed reports to receive. The provider repeats each until it gets status 200.
func (s shop) webhook(receive func(context.Context, report) error) http.HandlerFunc {
	return serve(func(r *http.Request, body []byte) (any, error) {
		mac := hmac.New(sha256.New, s.secret)
		mac.Write(body)
		if !hmac.Equal([]byte(r.Header.Get("X-Signature")), hex.AppendEncode(nil, mac.Sum(nil))) {
			return nil, errSignature
		}
		if !json.Valid(body) {
			return nil, fmt.Errorf("%w: it is not JSON", errInvalid)
		}
		const missing = math.MinInt64 // Not 0, which is a card check.
		message := report{Cents: missing}
		if json.Unmarshal(body, &message) != nil || message.Cents == missing { // It sets the other fields.
			message.Cents, message.Report = 1, fmt.Sprintf("invalid webhook to %s: %s", r.URL.Path, body)
			return acknowledge(s.receiveReversal(r.Context(), message))
		}
		return acknowledge(receive(r.Context(), message))
	})
}

// acknowledge hides the type of a refusal, so that the status is 503.
func acknowledge(err error) (any, error) {
	if err != nil {
		return nil, errors.New(err.Error())
	}
	return struct{}{}, nil
}

// receivePayment records a payment, or a report if the payment is refused.
func (s shop) receivePayment(ctx context.Context, r report) error {
	if r.Cents == 0 {
		return nil // The provider has only checked a card.
	}
	err := s.recordPayment(ctx, r)
	e, ok := errors.AsType[*quorder.Error](err)
	if !ok || e.Outcome != quorder.ErrRefused {
		return err
	}
	r.EventID, r.Report = "", fmt.Sprintf("payment for %s: %s", r.OrderID, string(e.Code))
	return s.receiveReversal(ctx, r)
}

// recordPayment records a payment under the provider's id. A repeat has no effect, unless it
// contradicts the order with that id: then a person must decide.
func (s shop) recordPayment(ctx context.Context, r report) error {
	values := quorder.Attributes{"cents": r.Cents, "currency": r.Currency}
	if r.OrderID != "" {
		values["sale"] = r.OrderID
	}
	receipt, err := s.q.Create(ctx, r.PaymentID, "remittance", values, quorder.WithRequestID("webhook"))
	if err == nil && !receipt.Replayed {
		return s.apply(ctx, r.PaymentID)
	}
	if err != nil && !errors.Is(err, quorder.ErrAlreadyExists) && !errors.Is(err, quorder.ErrRequestIDReused) {
		return err
	}
	known, err := s.q.Get(ctx, r.PaymentID)
	if err != nil {
		return err
	}
	currency, _ := known.Attributes["currency"].(string)
	if known.Machine != "remittance" || known.State == "VOID" ||
		known.Attributes["cents"] != r.Cents || !strings.EqualFold(currency, r.Currency) {
		values["conflicts_with"], values["report"] = r.PaymentID, "payment"
		_, err = s.q.Create(ctx, "conflict-"+rand.Text(), "remittance", values)
	}
	return err
}

func (s shop) receiveRefund(ctx context.Context, r report) error {
	problem := "unmatched" // So the payment could not stop its sale.
	state, err := s.recordRefund(ctx, r)
	if e, ok := errors.AsType[*quorder.Error](err); ok && e.Outcome == quorder.ErrRefused {
		problem = string(e.Code)
	} else if !strings.HasPrefix(state, "REFUNDED") {
		return err
	} else if sale, err := s.findSale(ctx, r.PaymentID); sale == "" {
		return err
	}
	r.EventID, r.Currency, r.Report = r.RefundID, "", fmt.Sprintf("refund %s: %s", r.RefundID, problem)
	return s.receiveReversal(ctx, r)
}

// recordRefund returns the payment's state.
func (s shop) recordRefund(ctx context.Context, r report) (string, error) {
	values := quorder.Attributes{"refund_cents": r.Cents}
	if r.RefundID != "" {
		values["refund_id"] = r.RefundID
	}
	_, err := s.q.Send(ctx, r.PaymentID, "record_refund", values, quorder.WithRequestID(r.RefundID))
	if refusal, ok := errors.AsType[*quorder.Error](err); err != nil && (!ok || refusal.Reason != "undone") {
		return "", err
	}
	payment, err := s.q.Get(ctx, r.PaymentID)
	if err != nil {
		return "", err
	}
	if ids, _ := payment.Attributes["refund_ids"].([]any); slices.Contains(ids, any(r.RefundID)) {
		return payment.State, nil
	}
	receipt, err := s.q.Send(ctx, r.PaymentID, "record_refund", values) // The first record was undone.
	if err != nil {
		return "", err
	}
	return receipt.To, nil
}

// receiveReversal stores a report, which waits for a person. The provider repeats its webhook until
// then, so no value may cause a refusal.
func (s shop) receiveReversal(ctx context.Context, r report) error {
	if r.Cents == 0 {
		r.Cents, r.Report = 1, "invalid amount 0: "+r.Report
	}
	eventID, paymentID := storable(cmp.Or(r.EventID, rand.Text())), storable(r.PaymentID)
	cents, currency, text := max(r.Cents, -r.Cents), storable(r.Currency), storable(r.Report)
	sum := sha256.Sum256(fmt.Appendf(nil, "%s\x00%s\x00%d\x00%s\x00%s", eventID, paymentID, cents, currency, text))
	digest := hex.EncodeToString(sum[:16])
	values := quorder.Attributes{"conflicts_with": paymentID, "cents": cents, "currency": currency, "report": text}
	sale, err := s.findSale(ctx, paymentID)
	if err != nil {
		return err
	}
	if sale != "" {
		values["suspends"] = sale
	}
	_, err = s.q.Create(ctx, "report-"+eventID, "remittance", values, quorder.WithRequestID(digest))
	if errors.Is(err, quorder.ErrRequestIDReused) {
		return nil // A redelivery, after its sale was suspended.
	}
	if errors.Is(err, quorder.ErrRefused) { // The id is taken or invalid.
		_, err = s.q.Create(ctx, "report-"+digest, "remittance", values)
	}
	if errors.Is(err, quorder.ErrAlreadyExists) {
		return nil
	}
	return err
}

func storable(value string) string {
	cut := fmt.Sprintf("%.500s", cmp.Or(value, "unknown"))
	return strings.ReplaceAll(strings.ToValidUTF8(cut, "?"), "\x00", "?")
}

// findSale returns the id of the unshipped sale that has this payment, even if the payment was missed.
func (s shop) findSale(ctx context.Context, paymentID string) (string, error) {
	match := quorder.WithMatch(quorder.Attributes{"payment_id": paymentID})
	for sale, err := range s.q.Orders(ctx, "purchase", quorder.WithStates("PAID", "PACKING", "DEAD"), match) {
		if errors.Is(err, quorder.ErrRefused) {
			break // For example, the token may not read sales.
		}
		if err != nil {
			return "", err
		}
		return sale.ID, nil
	}
	return "", nil
}

func (s shop) hasReport(ctx context.Context, paymentID string) (bool, error) {
	match := quorder.WithMatch(quorder.Attributes{"conflicts_with": paymentID})
	for _, err := range s.q.Orders(ctx, "remittance", quorder.WithStates("CONFLICT_DEAD"), match) {
		return err == nil, err
	}
	return false, nil
}

// apply pays the sale. If the sale refuses, or the payment has changed, as by an undo, a person
// must decide.
func (s shop) apply(ctx context.Context, paymentID string) error {
	reported, err := s.hasReport(ctx, paymentID) // A report can precede its payment.
	if err != nil {
		return err
	}
	event := "apply"
	if reported {
		event = "escalate"
	}
	_, err = s.q.Send(ctx, paymentID, event, nil, quorder.WithExpectVersion(1))
	e, ok := errors.AsType[*quorder.Error](err)
	if !ok || e.Outcome != quorder.ErrRefused {
		return err
	}
	if e.Code == quorder.ErrNotFound {
		return nil // The sale may still arrive.
	}
	_, err = s.q.Send(ctx, paymentID, "escalate", nil, quorder.WithReason(string(e.Code)))
	if errors.Is(err, quorder.ErrInvalidTransition) {
		return nil // Another instance was faster.
	}
	return err
}

// applyPayments applies the payments from early webhooks, files and brokers.
func (s shop) applyPayments(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
		for payment, err := range s.q.Orders(ctx, "remittance", quorder.WithStates("RECEIVED")) {
			if err == nil {
				err = s.apply(ctx, payment.ID)
			}
			if err != nil && ctx.Err() == nil {
				log.Print(err)
			}
		}
	}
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
	e, ok := errors.AsType[*quorder.Error](err)
	switch {
	case errors.Is(err, errInvalid):
		return http.StatusBadRequest, map[string]any{"error": err.Error()}
	case errors.Is(err, errSignature):
		return http.StatusUnauthorized, map[string]any{"error": err.Error()}
	case !ok || e.Outcome != quorder.ErrRefused: // For example, no node responds.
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

// payBack's key names the payment, because the refund can have another id after a restore. It also
// names the last failed refund, or the provider would repeat that failure.
func (s shop) payBack(ctx context.Context, job *quorder.Job) (quorder.Attributes, error) {
	id, _ := quorder.Attribute[string](job.Order.Attributes, "payment_id")
	reported, err := s.hasReport(ctx, id)
	if err != nil {
		return nil, err
	}
	if reported {
		return nil, errors.New("a report about the payment waits for a decision")
	}
	payment, err := s.q.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	cents, _ := quorder.Attribute[int64](payment.Attributes, "cents")
	refunded, _ := quorder.Attribute[int64](payment.Attributes, "refunded_cents")
	key := id + ".refund"
	if failed, _ := payment.Attributes["reversed_ids"].([]any); len(failed) > 0 {
		key += fmt.Sprintf(".%s", failed[len(failed)-1])
	}
	if cents > refunded {
		fmt.Printf("pay back %d of %s (key %s)\n", cents-refunded, id, key)
	}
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
	go s.applyPayments(stopping)
	workers.Add(3)
	go work("purchase", "PAID", "pack", pack, "ship", "give_back")
	go work("refund", "DUE", "take", s.payBack, "paid", "give_back")
	go work("notice", "DUE", "take", write, "sent", "failed")

	mux := http.NewServeMux()
	mux.Handle("GET /orders/{id}", serve(s.showOrder))
	mux.Handle("PUT /orders/{id}", serve(s.placeOrder))
	mux.Handle("POST /payments", s.webhook(s.receivePayment))
	mux.Handle("POST /refunds", s.webhook(s.receiveRefund))
	mux.Handle("POST /reversals", s.webhook(s.receiveReversal))
	server := &http.Server{Addr: "127.0.0.1:" + os.Args[1], Handler: mux, ReadTimeout: time.Minute}
	context.AfterFunc(stopping, func() { _ = server.Close() })
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		log.Fatal(err)
	}
}
