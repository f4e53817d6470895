//go:build unix

package quorder

import "syscall"

// reuseAddress sets SO_REUSEADDR. While a node on this host is stopped, the kernel may choose its
// port as the local port of a connection. With this option, the node can still listen there again.
func reuseAddress(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		_ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	})
}
