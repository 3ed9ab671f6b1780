// Package wine lets tests know that `make test-on-wine` runs them, so that they can leave out what Wine lacks.
package wine

import (
	"errors"
	"io"
	"os"
)

// Running reports whether this is the Windows build under Wine.
func Running() bool { return os.Getenv("MINIKAFKA_WINE") != "" }

// HidesReset reports whether the error of a read may stand for a reset. Wine shuts a socket down before it closes it, even
// with SO_LINGER 0, so the peer reads EOF, and only its next write fails.
func HidesReset(err error) bool { return Running() && errors.Is(err, io.EOF) }
