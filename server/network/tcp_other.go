//go:build !linux || otherunix

package network

import "io"

// guardPort cannot bind a TCP socket as on Linux: macOS would leave connections to it unanswered, and not refuse them.
func guardPort(address string) (guard io.Closer, bound string) { return claimPort(address) }
