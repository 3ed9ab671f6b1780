//go:build !unix

package ports

import "math"

// OpenFileLimit is high, because Windows has no such limit for sockets.
func OpenFileLimit() int { return math.MaxInt32 }
