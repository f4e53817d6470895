package quorder

import (
	"cmp"
	"slices"
	"time"
)

// An endpoint that hangs delays the first request by this time.
const clusterIDWait = 250 * time.Millisecond

// A clusterID makes sure that all requests of a client reach one cluster. The mutex of the cluster
// guards it.
//
// A client never changes its cluster, because another one would not recognise a repeated request by
// its id. If the program names no cluster, the first answer to hello selects it. With endpoints of
// two clusters, each run of a program could then select another one. So the first request waits for
// the first hello of the other endpoints, and if two ids differ, the client sends no request at all.
type clusterID struct {
	value    string
	source   string  // The node that has reported value.
	awaited  []*node // The first request waits for these endpoints.
	conflict *Error  // Names the two clusters of the endpoints.
	settled  bool
	warned   bool
}

// checkID handles the answer to hello. It returns an error if n belongs to another cluster.
func (cl *cluster) checkID(n *node, h hello) *Error {
	id := &cl.id
	if id.value == "" && id.source == "" {
		cl.adoptID(n, h)
	}
	if h.ClusterID == id.value {
		return nil
	}
	other := failure(ErrProtocol, nil, "%s belongs to cluster '%s', not to '%s'.", n.address, h.ClusterID, id.value)
	switch {
	case !n.configured || id.conflict != nil:
	case !id.settled && n.failures == 0:
		id.conflict = failure(ErrWrongCluster, nil,
			"The endpoints belong to two clusters: %s to '%s', %s to '%s'. Correct the list, or set QUORDER_CLUSTER.",
			id.source, id.value, n.address, h.ClusterID)
	case !id.warned:
		id.warned = true
		cl.config.Logger.Warn("quorder: the client skips an endpoint", "error", other.Message)
	}
	return other
}

// adoptID selects the cluster of the first node that has answered.
func (cl *cluster) adoptID(first *node, h hello) {
	cl.id.value, cl.id.source = h.ClusterID, first.address
	for _, n := range cl.nodes {
		if n.configured && n != first && !slices.Contains(h.Members, n.address) {
			cl.id.awaited = append(cl.id.awaited, n)
		}
	}
	cl.spawn(func() {
		_ = sleep(cl.ctx, clusterIDWait) // An error means that the client is closed.
		cl.mu.Lock()
		defer cl.mu.Unlock()
		cl.id.awaited = nil
		cl.notify()
	})
}

// settle reports whether requests may be sent. Once it has returned true, it always does.
func (id *clusterID) settle() bool {
	id.settled = id.settled || id.conflict == nil && !slices.ContainsFunc(id.awaited, (*node).isUntried)
	return id.settled
}

// rejection returns why a call must fail at once, or nil.
func (cl *cluster) rejection(to route) *Error {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.config.Cluster == "" {
		return cl.id.conflict
	}
	var other *Error
	for _, n := range cl.nodes {
		if to != toLeader && to != toAny && n.address != string(to) {
			continue
		}
		if n.otherCluster == nil {
			return nil
		}
		other = cmp.Or(other, n.otherCluster)
	}
	if other == nil {
		return nil
	}
	return failure(ErrWrongCluster, nil, "%s", other.Message)
}
