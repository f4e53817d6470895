package quorder

import "time"

// waitMax is the protocol's limit for wait_ms.
const waitMax = time.Minute

var subscriptionMethods = map[string]bool{"feed.subscribe": true, "feed.credit": true, "feed.unsubscribe": true}

// methodRules is a row of the table of methods. An unknown method has the zero value: it counts as
// a write, so that its outcome is never misjudged.
type methodRules struct {
	kind   methodKind
	repeat repeatRule
}

type methodKind int

const (
	kindWrite methodKind = iota
	kindRead
	kindLocal // The node that receives the request answers it.
)

// A repeatRule is the way in which the cluster recognizes a repeat of a write.
type repeatRule int

const (
	repeatUnknown repeatRule = iota // Only by a request id of the caller.
	repeatNone
	repeatOrderRequest
	repeatBatchRequest
	repeatConsumerRequest
	repeatLease
	repeatIdempotent // A repeat has no further effect.
)

// newCall decides where a request goes, and adds the request ids that it is missing.
func newCall(method string, p params, result any) (call, *Error) {
	k := call{method: method, result: result}
	k.wait, _ = p.get(keyWait).(time.Duration)
	if k.wait < 0 || k.wait > waitMax {
		return k, badRequest("wait_ms", "The time to wait must be from 0 to %v.", waitMax)
	}
	rules := methods[method]
	switch address, ok := p.get(keyNode).(string); {
	case ok && !isAddress(address):
		return k, badRequest("node", "The node %q is not host:port.", address)
	case ok:
		k.to = route(address)
	case rules.kind == kindLocal || p.get("consistency") == "local":
		k.to = toAny
	}
	if k.isWrite = rules.kind == kindWrite && p.get("dry_run") != true; k.isWrite {
		k.identify(rules.repeat, &p)
	}
	k.params = p
	return k, nil
}

// identify sets the ids by which the cluster recognizes a repeat of a write.
func (k *call) identify(rule repeatRule, p *params) {
	switch rule {
	case repeatUnknown:
		if p.get("request_id") != nil {
			k.addID(p.get("id"), p.requestID())
		}
	case repeatOrderRequest:
		k.addID(p.get("id"), p.requestID())
	case repeatBatchRequest:
		k.isBatch = p.get("atomic") != true
		operations, _ := p.get("operations").([]map[string]any)
		for _, operation := range operations {
			if !k.isBatch {
				k.addID(operation["id"], p.requestID())
				continue
			}
			if operation != nil && operation["request_id"] == nil {
				operation["request_id"] = newRequestID()
			}
			k.addID(operation["id"], operation["request_id"])
		}
	case repeatConsumerRequest:
		k.addID(p.get("name"), p.requestID())
	case repeatLease:
		k.addID(p.get("name"), p.get("lease"))
	case repeatIdempotent:
		k.deduplicated = true
	}
}

func (k *call) addID(scope, id any) { k.ids = append(k.ids, scopedID{asString(scope), asString(id)}) }

// asString returns the string that a node receives for a value, or "". Nodes reject other types.
func asString(value any) string {
	if s, ok := value.(string); ok {
		return s
	}
	s, _ := convert[string](value)
	return s
}
