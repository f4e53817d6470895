// Package quordertest starts a real Quorder node for the tests of a service. The node's clock moves
// only when the test advances it, so a timeout of 30 minutes takes no time.
//
//	node := quordertest.Start(t, "machines/order.yaml")
//	checkout(ctx, node.Client, "o-1")
//	node.Advance(30 * time.Minute)
package quordertest

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"quorder.example/quorder"
)

// patience limits the start and the end of a node, and one advance.
const patience = time.Minute

// A Fault is a failure that the next write meets.
type Fault string

const (
	// LostAnswer executes the write, and closes its connection without an answer.
	LostAnswer Fault = "lost_answer"
	// Unavailable rejects the write with that error.
	Unavailable Fault = "unavailable"
)

// A Node is a node with its own data and port, so tests can run in parallel. If one of its methods
// fails, it ends the test; so call them on the test's goroutine.
type Node struct {
	// Client is connected to the node.
	Client *quorder.Client
	// Address is "host:port", for a service that runs in another process.
	Address string

	t testing.TB
	// A fault closes the connection of Client, and the code under test may close Client itself.
	control *quorder.Client
}

// Start starts a node whose clock stands at the present second, and stores the definitions in the
// files. The node ends with the test. The program is $QUORDERD, else quorderd on the PATH.
func Start(t testing.TB, files ...string) *Node {
	t.Helper()
	return StartAt(t, time.Now().Truncate(time.Second), files...)
}

// StartAt is like [Start], with the clock at a given time.
func StartAt(t testing.TB, clock time.Time, files ...string) *Node {
	t.Helper()
	n := &Node{Address: run(t, clock), t: t}
	n.Client = n.connect(quorder.Config{})
	// An advance must fit into one attempt, because a repeat would move the time too far.
	n.control = n.connect(quorder.Config{Timeout: patience, AttemptTimeout: patience})
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err == nil {
			_, err = n.control.PutMachine(context.Background(), string(source))
		}
		if err != nil {
			t.Fatalf("quordertest: cannot store %s: %v", file, err)
		}
	}
	return n
}

func (n *Node) connect(config quorder.Config) *quorder.Client {
	n.t.Helper()
	config.Endpoints, config.IgnoreEnvironment = []string{n.Address}, true
	client, err := quorder.New(config)
	if err != nil {
		n.t.Fatalf("quordertest: %v", err)
	}
	n.t.Cleanup(func() { _ = client.Close() })
	return client
}

// run starts the process and returns its address.
func run(t testing.TB, clock time.Time) string {
	t.Helper()
	cmd := exec.Command(cmp.Or(os.Getenv("QUORDERD"), "quorderd"),
		"--dev", "--temporary", "--listen", "127.0.0.1:0", "--clock", clock.UTC().Format("2006-01-02T15:04:05.999999Z"))
	var log bytes.Buffer
	cmd.Stderr = &log
	// The node ends when its input closes, so it cannot outlive a test that crashes.
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := cmp.Or(inputErr, outputErr); err != nil {
		t.Fatalf("quordertest: %v", err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("quordertest: %v; put quorderd on the PATH, or set QUORDERD to its path", err)
	}
	kill := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	t.Cleanup(func() {
		kill.Reset(patience)
		defer kill.Stop()
		_ = input.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("quordertest: quorderd: %v\n%s", err, &log)
		}
	})
	line, _ := bufio.NewReader(output).ReadString('\n')
	kill.Stop()
	address, ok := strings.CutPrefix(strings.TrimSpace(line), "listening ")
	if !ok {
		t.Fatalf("quordertest: %s did not start", cmd.Path)
	}
	return address
}

// Advance moves the clock forward, and returns when all that was due has happened.
func (n *Node) Advance(by time.Duration) (result Advanced) {
	n.t.Helper()
	n.call("clock.advance", map[string]any{"by_ms": by}, &result)
	return result
}

// AdvanceTo is like [Node.Advance], up to a given time.
func (n *Node) AdvanceTo(to time.Time) (result Advanced) {
	n.t.Helper()
	n.call("clock.advance", map[string]any{"to": to}, &result)
	return result
}

// Now returns the node's time.
func (n *Node) Now() time.Time {
	n.t.Helper()
	var result Advanced
	n.call("ping", nil, &result)
	return result.At
}

// Fault makes the next write fail, on any connection. The client repeats the call, so a test can
// check that the service's work is still done once.
func (n *Node) Fault(next Fault) {
	n.t.Helper()
	n.call("test.fault", map[string]any{"next": next}, nil)
}

func (n *Node) call(method string, params map[string]any, result any) {
	n.t.Helper()
	if err := n.control.Call(context.Background(), method, params, result); err != nil {
		n.t.Fatalf("quordertest: %s: %v", method, err)
	}
}
