package producertest_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// In this file the whole test shares one bubble, and the host only pretends to abandon a run. integration/producer has real stalls.

var errStall = errors.New("the virtual clock cannot advance, because shop.send (shop.go:12) waits for a mutex")

func virtual(t *producertest.Test) { t.IsVirtual = true }

// abandons gives up the runs whose names have a prefix, before or after they have their verdict.
func abandons(prefix string, cause error, hasPlayed bool) change {
	return func(t *producertest.Test) {
		host := t.Host
		t.Host = func(s producertest.Stage, play producertest.Play) error {
			if !strings.HasPrefix(s.Name, prefix) {
				return host(s, play)
			}
			if hasPlayed {
				if err := host(s, play); err != nil {
					return err
				}
			}
			return producertest.Abandoned{Cause: cause}
		}
	}
}

// listsRuns notes the runs that the host is asked for.
func listsRuns(names *[]string) change {
	return func(t *producertest.Test) {
		host := t.Host
		t.Host = func(s producertest.Stage, play producertest.Play) error {
			*names = append(*names, s.Name)
			return host(s, play)
		}
	}
}

func mustNotDecide(t *testing.T, r *producertest.Report, why string) {
	t.Helper()
	if r.Fails() || !strings.Contains(r.Undecided, why) {
		t.Errorf("want no verdict because of %q, got %q:\n%s", why, r.Undecided, r)
	}
}

func TestStallLeavesNoVerdict(t *testing.T) {
	t.Parallel()
	var asked []string
	r := testShop(t, safe, virtual, only("close-at-once", "silent-lookup"), abandons("close-at-once", errStall, true), listsRuns(&asked))
	mustNotDecide(t, r, "in the run close-at-once/try-1, "+errStall.Error())
	if len(asked) != 2 {
		t.Errorf("want no run after the stall, got %q", asked)
	}
	r = testShop(t, safe, virtual, only("close-idle", "silent-lookup"), abandons("silent-lookup", errStall, false))
	mustNotDecide(t, r, "in the run silent-lookup/start, "+errStall.Error())
	mustSay(t, r, "leave out VirtualTime", "skip")
}

func TestRunThatStallsKeepsItsFinding(t *testing.T) {
	t.Parallel()
	acksOne := with(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	mustFind(t, testShop(t, acksOne, virtual, only("single/crash-before-replication@2"), abandons("single", errStall, true)), "lost")
}

func TestVirtualRunThatIsCutOffLeavesNoVerdict(t *testing.T) {
	t.Parallel()
	r := testShop(t, safe, virtual, only("close-idle", "silent-lookup"), abandons("silent-lookup", context.DeadlineExceeded, false))
	mustNotDecide(t, r, "the -timeout of go test came first")
}

func TestRequestsLimitTheVolumeInVirtualTime(t *testing.T) {
	t.Parallel()
	waits := func(s *shop) {
		s.send = func(records []workload.Record) { s.answer(records, s.produceAndWait(records)) }
	}
	if r := testShop(t, waits, virtual, only("close-after-burst")); recordsOfLastRow(r) < 190 || recordsOfLastRow(r) > 210 {
		t.Errorf("want about 200 records for code that waits for each send:\n%s", r)
	}
	if r := testShop(t, safe, virtual, only("close-after-burst")); recordsOfLastRow(r) != 1001 {
		t.Errorf("want the whole burst for code that batches:\n%s", r)
	}
}
