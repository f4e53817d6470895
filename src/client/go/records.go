package quorder

import "time"

// A Receipt is the effect of a command.
type Receipt struct {
	ID             string    `json:"id"`
	Machine        string    `json:"machine"`
	MachineVersion int       `json:"machine_version"`
	Event          string    `json:"event"`
	From           string    `json:"from,omitempty"` // The state before; empty for a creation.
	To             string    `json:"to"`
	Version        int64     `json:"version"` // The version of the order after the event.
	Seq            int64     `json:"seq"`     // The number of the event in the cluster.
	At             time.Time `json:"at"`
	Epoch          int64     `json:"epoch"`
	Replayed       bool      `json:"replayed"`         // The request was a repeat; this is the first receipt.
	Chosen         any       `json:"chosen,omitempty"` // The value that [WithFirstOf] has set.
}

// An Order is an instance of a machine.
type Order struct {
	ID             string     `json:"id"`
	Machine        string     `json:"machine"`
	MachineVersion int        `json:"machine_version"`
	State          string     `json:"state"`
	Version        int64      `json:"version"` // The version of its last event.
	Attributes     Attributes `json:"attributes"`
	CreatedAt      time.Time  `json:"created_at"`
	UpdatedAt      time.Time  `json:"updated_at"`
	EnteredAt      time.Time  `json:"entered_at"` // When it entered its state.
	Seq            int64      `json:"seq"`        // The number of its last event in the cluster.
	Final          bool       `json:"final"`
	Allowed        []string   `json:"allowed"`               // The events that its state accepts.
	Deadline       *Deadline  `json:"deadline"`              // The timeout of its state, or nil.
	AppliedSeq     int64      `json:"applied_seq,omitempty"` // Only from Get: the last event that the read could see.
}

// A Deadline is an event that the cluster will send unless the order leaves its state.
type Deadline struct {
	At    time.Time `json:"at"`
	Event string    `json:"event"`
}

// An Event is one change of an order.
type Event struct {
	Seq            int64      `json:"seq"` // The number of the event in the cluster.
	Kind           string     `json:"kind"`
	Epoch          int64      `json:"epoch"`
	ID             string     `json:"id"` // The id of the order.
	Machine        string     `json:"machine"`
	MachineVersion int        `json:"machine_version"`
	Shard          int        `json:"shard"`
	Version        int64      `json:"version"`        // The number of the event in its order's history.
	Name           string     `json:"event"`          // The event that was sent, "create", "@import", "@amend" or "@forget".
	From           string     `json:"from,omitempty"` // The state before; empty for a creation.
	To             string     `json:"to"`
	At             time.Time  `json:"at"`
	Actor          string     `json:"actor,omitempty"` // "timer" for a timeout.
	Principal      string     `json:"principal,omitempty"`
	Reason         string     `json:"reason,omitempty"`
	RequestID      string     `json:"request_id,omitempty"`
	Trace          string     `json:"trace,omitempty"`
	Attributes     Attributes `json:"attributes"`         // Those that the event set; nil for removed ones.
	Cause          *Cause     `json:"cause,omitempty"`    // Set if this is an effect of another event.
	NotDone        []NotDone  `json:"not_done,omitempty"` // Optional effects that were refused.
	// Resources has the changes in free resources, by kind and name.
	Resources map[string]map[string]int64 `json:"resources,omitempty"`
}

// A Cause is an event of another order.
type Cause struct {
	ID  string `json:"id"`
	Seq int64  `json:"seq"`
}

// NotDone is an optional effect that another order has refused.
type NotDone struct {
	Order string `json:"order"`
	Event string `json:"event"`
	Code  Code   `json:"code"`
}

// Counts are the numbers of orders of a machine.
type Counts struct {
	States     map[string]int64 `json:"states"` // States without orders are omitted.
	Total      int64            `json:"total"`
	Complete   bool             `json:"complete"` // False if the true numbers may be higher; only with a match.
	AppliedSeq int64            `json:"applied_seq"`
}

// A Refusal is an operation that the cluster has refused.
type Refusal struct {
	At        time.Time      `json:"at"`
	ID        string         `json:"id"`
	Event     string         `json:"event"`
	Code      Code           `json:"code"`
	Details   map[string]any `json:"details"`
	Actor     string         `json:"actor,omitempty"`
	RequestID string         `json:"request_id,omitempty"`
}

// A Resource is something that orders use and that has a limited capacity.
type Resource struct {
	Name      string `json:"name"`
	Capacity  int64  `json:"capacity"`
	Held      int64  `json:"held"`
	Available int64  `json:"available"`
	HeldBy    string `json:"held_by,omitempty"` // The first order that holds it, unless the kind has counts.
}

// A Machine is one version of a definition.
type Machine struct {
	Name     string    `json:"machine"`
	Version  int       `json:"version"`
	Checksum string    `json:"checksum"`
	Source   string    `json:"source,omitempty"`   // Only from GetMachine.
	Changed  bool      `json:"changed,omitempty"`  // Only from PutMachine.
	Warnings []Warning `json:"warnings,omitempty"` // Only from PutMachine.
}

// A Warning is a part of a definition that is valid, but probably a mistake.
type Warning struct {
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Why    string `json:"why"`
}

// MachineVersions lists the stored definitions of a machine.
type MachineVersions struct {
	Name     string `json:"machine"`
	Versions []struct {
		Version  int       `json:"version"`
		Checksum string    `json:"checksum"`
		At       time.Time `json:"at"`
	} `json:"versions"`
}

// Status describes the cluster as one node sees it. [Client.Call] with cluster.status returns
// further details.
type Status struct {
	ClusterID string   `json:"cluster_id"`
	NodeID    int64    `json:"node_id"`
	Leader    string   `json:"leader"` // Empty if the node knows no leader.
	Term      int64    `json:"term"`
	Epoch     int64    `json:"epoch"`
	Shards    int      `json:"shards"`
	Level     int      `json:"level"`
	Members   []Member `json:"members"`
}

// A Member is a node of the cluster. Values that the answering node does not know are zero.
type Member struct {
	ID      int64  `json:"id"`
	Address string `json:"address"`
	Role    string `json:"role"`
	State   string `json:"state"`
	Lag     int64  `json:"lag"`
	Version string `json:"version"`
}
