package quorder

import "time"

// waitMax is the protocol's limit for wait_ms.
const waitMax = time.Minute

var subscriptionMethods = map[string]bool{"feed.subscribe": true, "feed.credit": true, "feed.unsubscribe": true}

// newCall decides where a request goes, and adds the request ids that it is missing.
func newCall(method string, p params, result any) (call, *Error) {
	k := call{method: method, result: result}
	k.wait, _ = p.get(keyWait).(time.Duration)
	if k.wait < 0 || k.wait > waitMax {
		return k, badRequest("wait_ms", "The time to wait must be from 0 to %v.", waitMax)
	}
	isLocal := localMethods[method]
	switch address, ok := p.get(keyNode).(string); {
	case ok && !isAddress(address):
		return k, badRequest("node", "The node %q is not host:port.", address)
	case ok:
		k.to = route(address)
	case isLocal || p.get("consistency") == "local":
		k.to = toAny
	}
	// An unknown method counts as a write, so that its outcome is never misjudged.
	if k.isWrite = !isLocal && !readMethods[method] && p.get("dry_run") != true; k.isWrite {
		k.identify(&p)
	}
	k.params = p
	return k, nil
}

// identify sets the ids by which the cluster recognizes a repeat of a write.
func (k *call) identify(p *params) {
	switch k.method {
	case "order.batch":
		if k.isBatch = p.get("atomic") != true; !k.isBatch {
			k.ids = []string{p.requestID()}
			return
		}
		operations, _ := p.get("operations").([]map[string]any)
		for _, operation := range operations {
			if operation != nil && operation["request_id"] == nil {
				operation["request_id"] = newRequestID()
			}
			id, _ := operation["request_id"].(string)
			k.ids = append(k.ids, id)
		}
	case "order.create", "order.transition", "order.amend", "consumer.take":
		k.ids = []string{p.requestID()}
	case "consumer.done":
		lease, _ := p.get("lease").(string)
		k.ids = []string{lease}
	case "machine.put", "consumer.renew":
		k.deduplicated = true // A repeat has no further effect.
	default:
		if p.get("request_id") != nil {
			k.ids = []string{p.requestID()}
		}
	}
}

// The following methods have no effect. A node answers the local ones itself.

// generated: methods read (tests/reference/update)
var readMethods = map[string]bool{
	"order.get":       true,
	"order.get_many":  true,
	"order.history":   true,
	"order.list":      true,
	"order.count":     true,
	"order.refusals":  true,
	"order.forgotten": true,
	"machine.get":     true,
	"machine.list":    true,
	"resource.get":    true,
	"resource.list":   true,
	"keep.status":     true,
	"consumer.list":   true,
	"consumer.parked": true,
	"access.list":     true,
	"audit.read":      true,
	"backup.point":    true,
}

// end

// generated: methods local (tests/reference/update)
var localMethods = map[string]bool{
	"hello":            true,
	"ping":             true,
	"feed.read":        true,
	"feed.subscribe":   true,
	"feed.credit":      true,
	"feed.unsubscribe": true,
	"keep.clean":       true,
	"cluster.status":   true,
	"backup.begin":     true,
	"backup.read":      true,
	"backup.end":       true,
	"backup.log":       true,
	"test.fault":       true,
}

// end
