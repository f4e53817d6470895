package quorder

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
)

var errSkipped = errors.New("another address has its turn")

// A dialer connects to one node, and gives each address of its host name a turn. [net.Dialer]
// alone always begins with the same address, which hides the others if it hangs. Skipping
// addresses, instead of resolving the name here, keeps its fast fallback from IPv6 to IPv4.
type dialer struct {
	tried sync.Map // The IP addresses that have had their turn.
}

// reset begins a new round.
func (d *dialer) reset() { d.tried.Clear() }

func (d *dialer) dial(ctx context.Context, config *Config, address string) (net.Conn, error) {
	secure, err := config.tlsConfig()
	if err != nil {
		return nil, err
	}
	var foundUntried atomic.Bool
	plain := &net.Dialer{Timeout: config.ConnectTimeout}
	plain.Control = func(network, ip string, socket syscall.RawConn) error {
		if _, tried := d.tried.LoadOrStore(ip, true); tried {
			return errSkipped
		}
		foundUntried.Store(true)
		return reuseAddress(network, ip, socket)
	}
	connect := plain.DialContext
	if secure != nil {
		connect = (&tls.Dialer{NetDialer: plain, Config: secure}).DialContext
	}
	for { // Ends with the next round at the latest, whose first address is not skipped.
		socket, err := connect(ctx, "tcp", address)
		if !foundUntried.Swap(false) {
			d.reset()
		}
		if !errors.Is(err, errSkipped) {
			return socket, err
		}
	}
}
