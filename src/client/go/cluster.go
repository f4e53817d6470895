package quorder

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	nodesMax = 16 // Configured endpoints, plus the addresses that the client has learned.
	// After an error that suggests a lost leadership, a node does not count as the leader this long.
	suspicion = time.Second
	// A missing leader is logged after this time. Most elections take less.
	leaderlessMax = 2 * time.Second
	// The intervals of hello: while calls wait for a leader, while they have one, and without calls.
	helloSeeking = tick / 2
	helloBusy    = 500 * time.Millisecond
	helloIdle    = 10 * time.Second
)

// A route is the destination of a call: the address of one node, or one of these constants.
type route string

const (
	toLeader route = ""
	toAny    route = "*"
)

// A cluster keeps a connection to each known node, and selects the node for each call.
type cluster struct {
	config Config
	ctx    context.Context // Ends when the client is closed.
	stop   context.CancelFunc
	tasks  sync.WaitGroup
	calls  atomic.Int64 // In progress.

	mu      sync.Mutex
	changed chan struct{} // Closed and replaced when a waiting call may be able to continue.
	nodes   []*node
	members []string // From the last hello that named a leader, until they are tried.
	leader  *node
	id      clusterID
	epoch   int64  // The highest one in any hello.
	trouble *Error // The reason for the last lost connection.

	newToken reading // The last token that was found after the error unauthorized.

	leaderlessSince                time.Time
	loggedOutage, loggedLeaderless bool
}

func newCluster(config Config) *cluster {
	cl := &cluster{config: config, changed: make(chan struct{})}
	cl.id = clusterID{value: config.Cluster, settled: config.Cluster != ""}
	cl.ctx, cl.stop = context.WithCancel(context.Background())
	cl.trouble = failure(ErrUnreachable, nil, "The call timed out before a node was reached.")
	cl.mu.Lock()
	defer cl.mu.Unlock()
	// The random sequence spreads the requests that any node can answer.
	for _, i := range rand.Perm(len(config.Endpoints)) {
		cl.add(config.Endpoints[i], true)
	}
	return cl
}

func (cl *cluster) close() {
	cl.mu.Lock()
	cl.stop()
	cl.mu.Unlock()
	cl.tasks.Wait()
}

func (cl *cluster) spawn(task func()) {
	cl.tasks.Go(func() {
		task()
	})
}

// add starts to connect to an address. The caller holds the mutex.
func (cl *cluster) add(address string, configured bool) *node {
	ctx, stop := context.WithCancel(cl.ctx)
	n := &node{address: address, configured: configured, stop: stop}
	cl.nodes = append(cl.nodes, n)
	cl.spawn(func() { cl.maintain(ctx, n) })
	return n
}

// find returns the node with an address, and adds it if necessary. It returns nil if that is
// impossible. The caller holds the mutex.
func (cl *cluster) find(address string) *node {
	for _, n := range cl.nodes {
		if n.address == address {
			return n
		}
	}
	if address == "" || cl.ctx.Err() != nil {
		return nil
	}
	if len(cl.nodes) >= nodesMax {
		i := slices.IndexFunc(cl.nodes, func(n *node) bool { return !n.configured && n.unreachable })
		if i < 0 {
			return nil
		}
		cl.nodes[i].stop()
		cl.nodes = slices.Delete(cl.nodes, i, i+1)
	}
	return cl.add(address, false)
}

// notify wakes the calls that wait for a node. The caller holds the mutex.
func (cl *cluster) notify() {
	close(cl.changed)
	cl.changed = make(chan struct{})
}

// choose returns the node and the connection for a call. If there is none, the call must wait
// until changed is closed.
func (cl *cluster) choose(to route) (n *node, c *conn, changed <-chan struct{}) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	switch {
	case to != toLeader && to != toAny:
		n = cl.find(string(to))
	case to == toLeader && cl.leader != nil && (cl.leader.conn != nil || cl.leader.failures == 0):
		n = cl.leader // The client may still be connecting to it.
	default:
		n = cl.anyNode()
	}
	if n == nil || n.conn == nil || cl.newToken.replaces(n.conn.token) || !cl.id.settle() {
		return nil, nil, cl.changed
	}
	return n, n.conn, nil
}

// anyNode returns a connected node, preferably one that can forward a request to the leader.
func (cl *cluster) anyNode() (found *node) {
	now := time.Now()
	for _, n := range cl.nodes {
		if n.conn != nil && n.knowsLeader && now.After(n.suspectUntil) {
			return n
		}
		if n.conn != nil && found == nil {
			found = n
		}
	}
	return found
}

// greeted records the answer to hello. It returns an error if the node must not be used.
func (cl *cluster) greeted(n *node, c *conn, h hello) *Error {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if h.Protocol != 1 {
		return notANode(n.address, errors.New("it does not support version 1 of the protocol"))
	}
	if n.otherCluster = cl.checkID(n, h); n.otherCluster != nil {
		return n.otherCluster
	}
	if h.Epoch < cl.epoch {
		return notANode(n.address, errors.New("it has the data from before the cluster was restored or recovered"))
	}
	cl.epoch = h.Epoch
	c.epoch.Store(h.Epoch)
	n.conn, n.failures, n.unreachable, n.knowsLeader = c, 0, false, h.Leader != ""
	for _, other := range cl.nodes {
		if other.conn != nil && other.conn.epoch.Load() < cl.epoch {
			other.conn.fail(unreachable(other.address, errors.New("another node has a newer epoch")))
			other.conn = nil
		}
	}
	if cl.leader == n && !n.knowsLeader {
		cl.leader = nil
	}
	cl.learnLeader(h.Leader)
	if n.knowsLeader && h.Members != nil { // A node without a leader may have missed changes of the members.
		cl.members = h.Members
	}
	cl.logProgress(n, h.Leader)
	isFailedEndpoint := func(n *node) bool { return n.configured && n.failures > 0 }
	if cl.loggedLeaderless || slices.ContainsFunc(cl.nodes, isFailedEndpoint) {
		// The known nodes may be cut off, or an endpoint may have left the cluster. Try all members.
		for _, address := range h.Members {
			cl.find(address)
		}
	}
	cl.notify()
	return nil
}

// logProgress logs the end of an outage, and the begin and end of a time without a leader.
func (cl *cluster) logProgress(n *node, leader string) {
	log := cl.config.Logger
	if cl.loggedOutage {
		cl.loggedOutage = false
		log.Info("quorder: a node responds", "node", n.address)
	}
	if leader != "" || cl.calls.Load() == 0 {
		cl.leaderlessSince = time.Time{}
	} else if cl.leaderlessSince.IsZero() {
		cl.leaderlessSince = time.Now()
	} else if !cl.loggedLeaderless && time.Since(cl.leaderlessSince) > leaderlessMax {
		cl.loggedLeaderless = true
		log.Warn("quorder: no node knows a leader; calls that need one wait until their deadline")
	}
	if leader != "" && cl.loggedLeaderless {
		cl.loggedLeaderless = false
		log.Info("quorder: the cluster has a leader", "node", leader)
	}
}

// learnLeader accepts the leader that a node has named. The caller holds the mutex.
func (cl *cluster) learnLeader(address string) {
	if n := cl.find(address); n != nil && time.Now().After(n.suspectUntil) {
		cl.leader = n
	}
}

// redirect accepts the leader that an error has named, and reports whether a leader is known.
func (cl *cluster) redirect(address string) bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	cl.learnLeader(address)
	cl.notify()
	return cl.leader != nil
}

// suspect stops using n as the leader for a while, even if other nodes name it.
func (cl *cluster) suspect(n *node) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	n.suspectUntil = time.Now().Add(suspicion)
	if cl.leader == n {
		cl.leader = nil
		cl.notify()
	}
}

// lose records the end of a connection or a failed attempt. It returns the earlier failures.
func (cl *cluster) lose(n *node, why *Error) int {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	n.unreachable, n.conn = n.conn == nil, nil
	n.failures++
	cl.trouble = why
	if why != n.otherCluster {
		n.otherCluster = nil
	}
	if cl.leader == n {
		cl.leader = nil
	}
	mayRespond := func(n *node) bool { return !n.unreachable }
	if !slices.ContainsFunc(cl.nodes, mayRespond) { // They may all have left the cluster.
		for _, address := range cl.members {
			cl.find(address)
		}
		cl.members = nil
	}
	if !cl.loggedOutage && !slices.ContainsFunc(cl.nodes, mayRespond) {
		cl.loggedOutage = true
		cl.config.Logger.Warn("quorder: no node responds; calls wait until their deadline", "error", why.Message)
	}
	cl.notify()
	return n.failures - 1
}

// pace returns the interval of hello for n, and how long n may take to respond.
func (cl *cluster) pace(n *node) (interval, patience time.Duration) {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	interval, patience = helloBusy, silence
	if cl.calls.Load() == 0 {
		interval = helloIdle
	} else if cl.leader == nil {
		interval = helloSeeking
	}
	if cl.leader != nil && cl.leader != n {
		patience = deposedSilence
	}
	return interval, patience
}

// knowsEpoch reports whether position_lost can be trusted. A node with data of an older epoch gives
// this answer too. So the client must have tried all addresses, and a node must name a leader.
func (cl *cluster) knowsEpoch() bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	knowsLeader := func(n *node) bool { return n.conn != nil && n.knowsLeader }
	return !slices.ContainsFunc(cl.nodes, (*node).isUntried) && slices.ContainsFunc(cl.nodes, knowsLeader)
}

func (cl *cluster) highestEpoch() int64 {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	return cl.epoch
}

// whyNoAnswer explains why a call has received no answer at all.
func (cl *cluster) whyNoAnswer() *Error {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if cl.anyNode() != nil {
		return errNoAnswer
	}
	for _, n := range cl.nodes {
		if n.otherCluster != nil {
			return n.otherCluster
		}
	}
	return cl.trouble
}
