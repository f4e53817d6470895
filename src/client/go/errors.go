package quorder

import (
	"cmp"
	"errors"
	"fmt"

	"quorder.example/quorder/internal/codec"
)

// An Outcome is the known effect of a call that did not succeed. Test for one with [errors.Is].
type Outcome string

const (
	// ErrRefused means that the cluster refused the call, which will never have an effect.
	ErrRefused Outcome = "refused"
	// ErrFailed means that the call did not succeed in time, and certainly had no effect.
	ErrFailed Outcome = "failed"
	// ErrUnknownOutcome means that the call may have had an effect, or may still have one. Repeat
	// it with the same request id, on the same client.
	ErrUnknownOutcome Outcome = "unknown"
)

func (o Outcome) Error() string { return "quorder: outcome " + string(o) }

// A Code is the reason why a call did not succeed. Test for one with [errors.Is]. Later releases
// of the cluster may have more codes.
type Code string

// ErrCanceled means that the context was canceled. Its outcome is [ErrFailed].
const ErrCanceled Code = "canceled"

const codeUnknownOutcome Code = "unknown_outcome"

func (c Code) Error() string { return "quorder: " + string(c) }

// An Error describes a call that did not succeed. Get it with [errors.As].
//
// If the outcome is unknown, the code is "unknown_outcome", so no test for another code matches.
// If the call ended because of its context, the error also matches the context's error.
type Error struct {
	Outcome Outcome `msgpack:"-"`
	Code    Code    `msgpack:"code"`
	Message string  `msgpack:"-"`
	// RequestIDs are the ids with which to repeat a write: one, or one for each operation of
	// [Client.Batch].
	RequestIDs []string `msgpack:"-"`
	// Details has all details of the error, including those of the following fields.
	Details map[string]any `msgpack:"-"`

	Allowed   []string `msgpack:"allowed"`   // invalid_transition: the events that the state accepts.
	State     string   `msgpack:"state"`     // already_exists, version_conflict: the present state.
	Version   int64    `msgpack:"version"`   // already_exists, version_conflict: the present version.
	Attribute string   `msgpack:"attribute"` // invalid_attribute, not_unique.
	Why       string   `msgpack:"why"`       // invalid_attribute, invalid_machine: the broken rule.
	HeldBy    string   `msgpack:"held_by"`   // not_unique, resource_taken: the other order.
	Resource  string   `msgpack:"resource"`  // resource_taken, insufficient.
	Available int64    `msgpack:"available"` // insufficient.
	What      string   `msgpack:"what"`      // not_found: "order", "machine" and so on.
	Field     string   `msgpack:"field"`     // bad_request: the invalid parameter.
	Needs     string   `msgpack:"needs"`     // forbidden: the missing right.
	Reason    string   `msgpack:"reason"`    // request_id_reused: "undone" if this request was undone.
	Order     string   `msgpack:"order"`     // The other order, if it has refused an effect of the call.
	Index     int      `msgpack:"index"`     // The refused operation of an atomic batch, else -1.

	cause error
}

func (e *Error) Error() string { return fmt.Sprintf("quorder: %s: %s", string(e.Code), e.Message) }

// Is reports whether target is the code or the outcome of e.
func (e *Error) Is(target error) bool { return target == e.Code || target == e.Outcome }

// Unwrap returns the error of the context or of the network that caused e, or nil.
func (e *Error) Unwrap() error { return e.cause }

// ErrIncomplete follows the last order of [Client.Orders] if orders may be missing.
var ErrIncomplete = errors.New("quorder: orders may be missing, because an index is still being built")

// ErrHistoryIncomplete follows the last item of [Client.History] or [Client.ResourceHistory] if older
// ones are unknown.
var ErrHistoryIncomplete = errors.New("quorder: older changes were removed, or were not recorded")

// failure returns an error that the client itself has detected.
func failure(code Code, cause error, format string, args ...any) *Error {
	return &Error{Outcome: ErrFailed, Code: code, Message: fmt.Sprintf(format, args...), Index: -1, cause: cause}
}

func badRequest(field, format string, args ...any) *Error {
	e := failure(ErrBadRequest, nil, format, args...)
	e.Outcome, e.Field, e.Details = ErrRefused, field, map[string]any{"field": field}
	return e
}

// A nodeError is a node's answer to one copy of a call. It is not yet the outcome of the call.
type nodeError struct {
	*Error
	number int
}

// The ranges of error numbers: refusals, then temporary errors, then faults of the node.
const (
	firstTemporary = 300
	firstFault     = 500
)

// parseError decodes [number, sentence, details].
func parseError(raw []byte) (*nodeError, error) {
	var parts []codec.Raw
	if err := codec.Unmarshal(raw, &parts); err != nil || len(parts) != 3 {
		return nil, errors.New("invalid error")
	}
	e := &nodeError{Error: &Error{Outcome: ErrFailed, Index: -1}}
	err := errors.Join(codec.Unmarshal(parts[0], &e.number), codec.Unmarshal(parts[1], &e.Message),
		codec.Unmarshal(parts[2], &e.Details))
	// A later release may use one of these keys with another type. Details still has it.
	_ = codec.Unmarshal(parts[2], e.Error)
	code, _ := e.Details["code"].(string)
	e.Code = Code(code)
	if e.number < firstTemporary {
		e.Outcome = ErrRefused
	}
	return e, err
}

// nameMissing adds the name of the missing object to a not_found. Nodes report only its kind.
func (e *Error) nameMissing(sent params) {
	if e.Code != ErrNotFound || e.Order != "" {
		return
	}
	if operations, ok := sent.get("operations").([]map[string]any); ok && e.Index >= 0 && e.Index < len(operations) {
		sent = paramsOf(operations[e.Index])
	}
	machine, name := sent.get("machine"), sent.get(e.What)
	switch e.What {
	case "order":
		name, machine = sent.get("id"), nil
	case "version":
		name = cmp.Or(sent.get("machine_version"), name)
	case "consumer", "hold":
		name, machine = sent.get("name"), nil
	case "machine":
		machine = nil
	}
	switch {
	case name == nil:
	case e.What == "order" && sent.get("as_of") != nil:
		e.Message = fmt.Sprintf("The order `%v` did not exist at that time.", name)
	case e.What == "kind":
		e.Message = fmt.Sprintf("No machine uses resources of the kind `%v`.", name)
	case machine != nil:
		e.Message = fmt.Sprintf("The machine `%v` has no %s `%v`.", machine, e.What, name)
	default:
		e.Message = fmt.Sprintf("The %s `%v` does not exist.", e.What, name)
	}
}

// isScanning reports whether a healthy leader needs more time to search the queue of a take.
func isScanning(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == ErrUnavailable && e.Details["reason"] == "scanning"
}

// isOutage reports whether a call has ended only because the cluster could not answer in time.
func isOutage(err error) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	switch e.Code {
	case ErrNotLeader, ErrUnavailable, ErrTimeout, ErrOverloaded, ErrUnreachable, ErrProtocol, codeUnknownOutcome:
		return true
	}
	return false
}
