//go:build !synctests

package mini_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// franzInVirtualTime reports whether franz-go's consumers can be in a bubble of
// testing/synctest.
const franzInVirtualTime = false

// needsNewestFranz skips a test that franz-go's oldest release fails.
func needsNewestFranz(t *testing.T) {
	t.Helper()
	t.Skip("make newest runs this test with franz-go's newest release")
}

// serverSide has a consumer join its group by the new protocol.
func serverSide() kgo.Opt { return nil }
