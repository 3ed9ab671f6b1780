package auditor

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
)

// program generates what a producer sends to partition 0 when nothing fails. It repeats values and whole
// batches, stamps them as it likes, and starts again. The machine can be slow at any moment.
type program struct {
	*rand.Rand
	values int // how many different ones it has
	// idempotent programs get a new producer id with each start.
	idempotent bool
	start      int32
	sequence   int32
	sent       []sentBatch
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// duration is mostly short, and otherwise on either side of each time that the audit knows.
func duration(r *rand.Rand) time.Duration {
	return pick(r, 0, 0, 0, time.Millisecond, 150*time.Millisecond, 300*time.Millisecond, 2*time.Second, 10*time.Second, time.Minute)
}

// next returns the next batch. nowMs is the time since the start of the cluster.
func (p *program) next(nowMs int64) sentBatch {
	s := sentBatch{client: "shop", conn: p.start, ms: nowMs - duration(p.Rand).Milliseconds(), took: duration(p.Rand)}
	if len(p.sent) > 0 && p.IntN(3) == 0 {
		earlier := p.sent[max(0, len(p.sent)-1-p.IntN(3))]
		s.values = earlier.values
		s.ms = pick(p.Rand, s.ms, earlier.ms)
	} else {
		for range 1 + p.IntN(3) {
			s.values += fmt.Sprint(p.IntN(p.values), " ")
		}
	}
	if p.idempotent {
		s.id = int64(p.start) + 1
		s.sequence = p.sequence
		p.sequence += int32(len(strings.Fields(s.values)))
	}
	if p.IntN(4) == 0 {
		s.then = "close"
		p.start++
		p.sequence = 0
	}
	p.sent = append(p.sent, s)
	return s
}

// faultElsewhere stages a fault that touches no request or connection of the program. It strikes broker 1, or
// another client. That client sends the program's values, and also writes to its partition.
func faultElsewhere(m *fakeCluster, r *rand.Rand, last sentBatch) {
	s := sentBatch{client: "other", conn: 1000 + r.Int32N(2), values: last.values, ms: last.ms, partition: r.Int32N(2)}
	switch r.IntN(5) {
	case 0:
		s.fate = pick(r, "refused", "unanswered", "dropped")
	case 1:
		s.then = "reset"
	case 2:
		s.then = pick(r, "pause", "resume")
	case 3:
		s.took = time.Second
		s.cause = "fault"
	case 4:
		s.took = time.Second
		s.cause = "replica"
		s.partition = 1
	}
	m.produce(s)
}

// runProgram returns the report on a generated program.
func runProgram(r *rand.Rand, withFaults bool) (*audit.Report, string) {
	m := newFakeCluster()
	software := pick(r, "kafkajs", "platformatic", "kgo", "apache-kafka-java", "rdkafka", "sarama", "unknown")
	for _, client := range []string{"shop", "other"} {
		m.Greeted(client, &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: software})
	}
	p := &program{Rand: r, values: pick(r, 1, 5, 1000), idempotent: r.IntN(3) == 0}
	for range 2 + r.IntN(20) {
		time.Sleep(duration(r))
		s := p.next(time.Since(m.from).Milliseconds())
		m.produce(s)
		if withFaults && r.IntN(2) == 0 {
			faultElsewhere(m, r, s)
		}
	}
	return m.Report(m), fmt.Sprintf("%s sent %+v", software, p.sent)
}

// Without a fault, no program gets a finding, whatever it sends and however slow the machine is. And a fault
// that touches none of a client's requests or connections gives that client no finding.
func TestFindingsNeedEvidence(t *testing.T) {
	t.Parallel()
	const programsPerSeed = 500
	for _, s := range seed.Several(t, 1) {
		for name, withFaults := range map[string]bool{"no fault": false, "faults elsewhere": true} {
			t.Run(fmt.Sprintf("%s/MINIKAFKA_SEED=%d", name, s), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					r := rand.New(rand.NewPCG(s, 0))
					ofOther := func(f audit.Finding) bool { return f.Producer != nil && f.Producer.ClientID == "other" }
					othersFindings := 0
					for range seed.Sample(programsPerSeed) {
						report, story := runProgram(r, withFaults)
						if len(slices.DeleteFunc(slices.Clone(report.Findings), ofOther)) > 0 {
							t.Fatalf("%s\n%v", story, report)
						}
						othersFindings += len(report.Findings)
					}
					if withFaults && othersFindings == 0 {
						t.Error("the faults have given the other client no finding either")
					}
				})
			})
		}
	}
}
