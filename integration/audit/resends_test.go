package audit_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// A broker stores two partitions of a request and refuses the third. kafkajs and platformatic then send all three again, with new
// timestamps. The audit must name the duplicates, even though they are at least half of the producer's payloads and batches.
func TestPartlyRefusedRequest(t *testing.T) {
	t.Parallel()
	for _, c := range libraries.All {
		if c.Name != "kafkajs" && c.Name != "platformatic" {
			continue
		}
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			p := c.Install(t)
			if c.Name == "platformatic" {
				p = c.Release(t, p, "2.15.0") // 2.20.0 repeats only the refused records.
			}
			p.Env = append(p.Env, "ACKS=-1", "RETRIES=1000")
			cluster := minikafka.Start(t, minikafka.Topic(topic, 3), minikafka.WaitTimeout(libraries.Starting))
			cluster.Fault(faults.Fault{APIs: []string{"Produce"}, Topic: topic, Partitions: []int32{1}, Error: "NOT_LEADER_OR_FOLLOWER", Count: 2})
			producer := start(t, p, "produce", cluster.Bootstrap())

			// The records that arrive while the first one is being sent go into one call.
			fmt.Fprint(producer.In, "2 first\n0 a\n0 b\n2 c\n1 refused\n")
			cluster.Wait("the producer to report all records", func() bool {
				return !slices.Contains(lists.Map([]string{"first", "a", "b", "c", "refused"}, producer.Outcome), "")
			})

			if stored := minikafka.Strings(cluster.Records(topic)); len(stored) != 11 {
				t.Fatalf("the topic has %q, want three copies each of a, b and c", stored)
			}
			duplicated := valuesOf(cluster.Audit(), audit.Duplicated)
			if want := []string{"a", "b", "c"}; !slices.Equal(duplicated, want) {
				t.Errorf("the audit calls %q duplicated, want %q", duplicated, want)
			}
		})
	}
}
