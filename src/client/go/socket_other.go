//go:build !unix

package quorder

import "syscall"

// reuseAddress does nothing, because SO_REUSEADDR has another meaning on Windows.
func reuseAddress(_, _ string, _ syscall.RawConn) error { return nil }
