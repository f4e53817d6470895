package quorder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"quorder.example/quorder/internal/codec"
)

const (
	tick = 100 * time.Millisecond // The interval at which a connection is checked.
	// A node that sends nothing for silence after a hello is lost. If another node is known to
	// lead, deposedSilence applies.
	silence        = 3 * time.Second
	deposedSilence = time.Second
	// The pause before the next attempt to connect.
	reconnectLeast = 50 * time.Millisecond
	reconnectMost  = 2 * time.Second
)

// A node is one address. The mutex of its cluster guards the fields that change.
type node struct {
	address    string
	configured bool // The program has passed this address, so it is never dropped.
	stop       context.CancelFunc
	dialer     dialer

	conn         *conn  // Not nil once the node has answered hello.
	failures     int    // Lost connections and failed attempts since the last hello.
	unreachable  bool   // The last attempt to connect has failed.
	otherCluster *Error // Not nil if the last connection has reached another cluster.
	knowsLeader  bool
	suspectUntil time.Time
}

// isUntried reports whether the first attempt to connect is still in progress.
func (n *node) isUntried() bool {
	return n.conn == nil && n.failures == 0
}

// hello is the result of the method of that name.
type hello struct {
	Protocol  int      `msgpack:"protocol"`
	ClusterID string   `msgpack:"cluster_id"`
	Epoch     int64    `msgpack:"epoch"`
	Leader    string   `msgpack:"leader"`
	Members   []string `msgpack:"members"`
}

// maintain keeps a connection to n until ctx ends.
func (cl *cluster) maintain(ctx context.Context, n *node) {
	for {
		why := cl.connect(ctx, n)
		if ctx.Err() != nil {
			return
		}
		if sleep(ctx, backoff(cl.lose(n, why), reconnectLeast, reconnectMost)) != nil {
			return
		}
	}
}

// connect opens one connection, and returns the reason for its end.
func (cl *cluster) connect(ctx context.Context, n *node) *Error {
	read, err := cl.readToken()
	if err != nil {
		return unreachable(n.address, err)
	}
	socket, err := n.dialer.dial(ctx, &cl.config, n.address)
	if err != nil {
		return unreachable(n.address, err)
	}
	c := newConn(n.address, socket)
	c.token = read
	cl.spawn(c.readLoop)
	cl.spawn(c.writeLoop)
	w := watcher{cluster: cl, node: n, conn: c}
	why := w.run(ctx, read.token)
	c.fail(why)
	if w.ready {
		n.dialer.reset()
	}
	return why
}

// A watcher repeats hello on one connection, to follow the leader and to notice a stuck node.
type watcher struct {
	cluster *cluster
	node    *node
	conn    *conn
	ready   bool
	hello   *exchange // The unanswered hello, or nil.
	askedAt time.Time
}

func (w *watcher) run(ctx context.Context, token string) (why *Error) {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	w.ask(token)
	for why == nil {
		var answered chan struct{}
		if w.hello != nil {
			answered = w.hello.done
		}
		select {
		case <-answered:
			// Only the first hello has the token, because the node remembers the principal.
			why, token = w.answered(token != ""), ""
		case <-ticker.C:
			why = w.check(time.Now())
		case <-w.conn.closed:
			// The last answer may explain why the node has closed the connection.
			if w.hello != nil && !w.ready {
				<-answered
				why = w.answered(false)
			}
			return cmp.Or(why, w.conn.err)
		case <-ctx.Done():
			return errClosed
		}
	}
	return why
}

func (w *watcher) ask(token string) {
	p := params{{"protocol", 1}, {"client", w.cluster.config.Name}}
	if token != "" {
		p.set("token", token)
	}
	encoder := codec.NewEncoder()
	defer encoder.Release()
	_ = encodeRequest(encoder, "hello", p, false) // Strings and integers are always valid.
	w.hello, w.askedAt = newExchange(), time.Now()
	w.hello.timeout, w.hello.wait = time.Second, -1
	w.conn.send(encoder.Bytes(), w.hello)
}

// answered handles the answer to hello. It returns an error if the node must not be used.
func (w *watcher) answered(hadToken bool) *Error {
	x, address := w.hello, w.node.address
	defer x.release()
	w.hello = nil
	if x.lost != nil {
		return x.lost
	}
	if x.isError {
		refusal, err := parseError(x.answer)
		switch {
		case err != nil:
			return notANode(address, err)
		case refusal.Needs == "tls":
			return unreachable(address, errors.New("the node requires TLS; set CAFile or QUORDER_CA_FILE"))
		case !hadToken:
			return notANode(address, fmt.Errorf("it has rejected hello: %w", refusal.Error))
		}
		// Without the token, hello succeeds. The node then rejects each call with the reason, which
		// is clearer than a lost connection.
		w.ask("")
		return nil
	}
	var h hello
	if err := codec.Unmarshal(x.answer, &h); err != nil {
		return notANode(address, err)
	}
	if why := w.cluster.greeted(w.node, w.conn, h); why != nil {
		return why
	}
	w.ready = true
	return nil
}

// check sends hello if it is due. It returns an error if the node has stopped responding.
func (w *watcher) check(now time.Time) *Error {
	interval, patience := w.cluster.pace(w.node)
	if !w.ready {
		patience = w.cluster.config.ConnectTimeout
	}
	switch {
	case w.conn.expire(now):
		return unreachable(w.node.address, errors.New("a request got no response"))
	case w.cluster.isDrained(w.conn, now):
		return unreachable(w.node.address, errors.New("the token was rotated"))
	case w.hello != nil && now.Sub(later(w.askedAt, *w.conn.heard.Load())) > patience:
		return unreachable(w.node.address, errors.New("the node does not respond"))
	case w.hello == nil && now.Sub(w.askedAt) >= interval:
		w.ask("")
	}
	return nil
}

// sleep waits for the duration, or returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
