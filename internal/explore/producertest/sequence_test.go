package producertest_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/explore/producertest"
	"github.com/minikafka/minikafka/internal/explore/report"
	"github.com/minikafka/minikafka/internal/explore/workload"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// refusesSequences lets the brokers answer each batch after the second one as if the library had misnumbered it.
func refusesSequences(test *producertest.Test) {
	host := test.Host
	test.Host = func(s producertest.Stage, play producertest.Play) error {
		return host(s, func(c cluster.Cluster, code workload.Code) (*report.Run, error) {
			if s.IsNeeded {
				return play(c, code)
			}
			refusal := faults.Fault{APIs: []string{"Produce"}, Skip: 2, Count: faults.Always, Error: "OUT_OF_ORDER_SEQUENCE_NUMBER"}
			if _, err := engine.Of(c).Faults.Trap(refusal, false); err != nil {
				return nil, err
			}
			return play(c, code)
		})
	}
}

func TestSequenceErrorIsBlamedOnTheLibrary(t *testing.T) {
	t.Parallel()
	givesUp := with(kgo.StopProducerOnDataLossDetected(), kgo.SoftwareNameAndVersion("kgo", "9.0.0"))
	for run, kind := range map[string]string{"single/leader-moves@2": "Undelivered: ", "flood/no-leader@2/1": "Unrecovered: "} {
		r := testShop(t, givesUp, only(run), refusesSequences)
		mustSay(t, r, kind, "fix     Try the latest version of the client library")
		if text := r.String(); strings.Contains(text, "Retry for") || r.Findings[0].Cause == "short-retries" {
			t.Errorf("the retries are blamed:\n%s", text)
		}
	}
}
