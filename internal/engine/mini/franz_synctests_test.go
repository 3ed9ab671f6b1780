//go:build synctests

package mini_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franzInVirtualTime reports whether franz-go's consumers can be in a bubble of
// testing/synctest.
const franzInVirtualTime = true

// needsNewestFranz skips a test that franz-go's oldest release fails.
func needsNewestFranz(*testing.T) {}

// serverSide has a consumer join its group by the new protocol.
func serverSide() kgo.Opt { return kgo.ServerSideBalancer() }
