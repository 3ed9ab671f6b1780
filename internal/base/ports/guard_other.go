//go:build !linux || otherunix

package ports

import "io"

// Guard cannot bind a TCP socket as on Linux: macOS would leave connections to it unanswered, and not refuse them.
func Guard(address string) (guard io.Closer, bound string) { return Claim(address) }

// guardExclusively can only keep the port from clusters that pick their own.
func guardExclusively(address string) io.Closer {
	guard, _ := Claim(address)
	return guard
}
