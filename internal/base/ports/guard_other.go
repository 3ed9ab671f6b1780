//go:build !linux || otherunix

package ports

import "io"

// Guard cannot bind a TCP socket as on Linux: macOS would leave connections to it unanswered, and not refuse them.
func Guard(address string) (guard io.Closer, bound string) { return Claim(address) }
