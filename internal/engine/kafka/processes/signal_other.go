//go:build !unix

package processes

import "os"

// CanPause reports whether processes can be paused on this system.
const CanPause = false

var stop, pause, resume = os.Kill, os.Kill, os.Kill
