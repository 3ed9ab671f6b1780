//go:build !unix

package ports

import "math"

// openFileLimit is high, because Windows has no such limit for sockets.
func openFileLimit() int { return math.MaxInt32 }
