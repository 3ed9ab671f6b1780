package explanations

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// sample is the number of histories, which MINIKAFKA_SEEDS multiplies.
	sample = 1000
	// wrongShare is the share of findings that may be wrong. docs/evidence/ACCURACY.md lists the kinds that are known.
	wrongShare = 0.005
)

func TestExplanations(t *testing.T) {
	seeds := seed.Several(t, sample)
	total := &tally{byRule: map[string]int{}}
	for _, n := range seeds {
		t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d", n), func(t *testing.T) {
			t.Parallel()
			h := play(t, generate(n))
			total.add(n, h, slices.Concat(h.untrueClaims(), h.uselessFixes(t)))
		})
	}
	t.Cleanup(func() {
		t.Logf("%d of %d findings in %d histories are wrong; %d findings are losses", total.wrong, total.findings, len(seeds), total.losses)
		for _, rule := range slices.Sorted(maps.Keys(total.byRule)) {
			t.Logf("%5d: %s", total.byRule[rule], rule)
		}
		t.Log(strings.Join(total.stories, "\n"))
		expected := wrongShare * float64(total.findings)
		if float64(total.wrong) > expected+2*math.Sqrt(expected) { // A sample may exceed the share by two standard deviations.
			t.Errorf("more than %v %% of the findings are wrong", 100*wrongShare)
		}
		if total.losses == 0 && len(seeds) > 1 && !seed.NamesSubtests() {
			t.Error("no history has lost a record")
		}
	})
}

// mistake is a rule that a report breaks.
type mistake struct {
	// finding is an index of the report's findings, or inTimeline.
	finding      int
	rule, detail string
}

const inTimeline = -1

// tally sums up the histories.
type tally struct {
	mu                      sync.Mutex
	findings, losses, wrong int
	byRule                  map[string]int
	stories                 []string
}

// add counts an untrue timeline as one more wrong finding.
func (t *tally) add(seed uint64, h *history, mistakes []mistake) {
	const storiesOfRule = 5
	t.mu.Lock()
	defer t.mu.Unlock()
	t.findings += len(h.report.Findings)
	t.losses += len(h.report.Lost())
	wrong := map[int]bool{}
	story := ""
	for _, m := range mistakes {
		wrong[m.finding] = true
		t.byRule[m.rule]++
		if t.byRule[m.rule] <= storiesOfRule {
			story += fmt.Sprintf("MINIKAFKA_SEED=%d: %s: %s\n", seed, m.rule, m.detail)
		}
	}
	t.wrong += len(wrong)
	if story != "" {
		t.stories = append(t.stories, story+h.String())
	}
}

// history is a script that is played, with all that the test has seen of the cluster.
type history struct {
	script
	facts
	t        *testing.T
	cluster  minikafka.UncheckedCluster
	brokers  []cluster.Node
	releases []func()
	sending  sync.WaitGroup

	// played are the steps that were possible, and diary has them with their times.
	played []step
	diary  []string
	report *audit.Report
}

// play runs a script in a bubble of its own.
func play(t *testing.T, s script) *history {
	h := &history{script: s}
	synctest.Test(t, func(t *testing.T) {
		h.start(t)
		ctx, stopWatching := context.WithCancel(t.Context())
		var watching sync.WaitGroup
		watching.Go(func() {
			_ = engine.Of(h.cluster).Await(ctx, "the end", func() bool { return h.noteMetadata() && ctx.Err() != nil })
		})
		defer watching.Wait()
		defer stopWatching()

		h.look()
		for _, step := range s.steps {
			if h.play(step) {
				h.played = append(h.played, step)
			}
		}
		if s.IsRepaired {
			h.repair()
		}
		h.sending.Wait()
		h.look()
		h.report = h.cluster.Audit()
		h.noteMetadata()
	})
	return h
}

func (h *history) start(t *testing.T) {
	options := []minikafka.TopicOption{
		minikafka.Replicas(0, []int32{0, 1, 2}[:h.Replicas]...),
		minikafka.TopicConfig("min.insync.replicas", strconv.Itoa(h.MinISR)),
		minikafka.TopicConfig("unclean.leader.election.enable", strconv.FormatBool(h.AllowsUnclean)),
	}
	if h.SyncsEvery {
		options = append(options, minikafka.TopicConfig("flush.messages", "1"))
	}
	h.t = t
	c, err := minikafka.New(minikafka.Brokers(brokers), minikafka.Topic(topic, 1, options...),
		minikafka.WaitTimeout(5*time.Second), minikafka.Logger(slog.New(slog.DiscardHandler)))
	h.must(err)
	t.Cleanup(func() { h.must(c.Close()) })
	h.cluster = c
	h.brokers = h.cluster.Brokers()
	h.records = map[string]*record{}
	h.noteMetadata()
}

func (h *history) play(s step) bool {
	began := time.Now()
	isPossible := s.play(h)
	if isPossible {
		h.diary = append(h.diary, fmt.Sprintf("%s %T%+v", clock(began), s, s))
		h.look()
	}
	return isPossible
}

func (h *history) repair() {
	h.play(heal{})
	for broker := range int32(brokers) {
		h.play(bringBack{broker})
	}
	h.play(sleep{300 * ms})
	h.must(h.cluster.WaitHealthy())
}

// resolve returns the id of a step's broker, or -1 if the step wants the leader and there is none.
func (h *history) resolve(broker int32) int32 {
	if broker != theLeader {
		return broker
	}
	p, err := h.cluster.Partition(topic, 0)
	h.must(err)
	return p.Leader
}

// send uses a connection of its own, and never retries. It reports false if the broker accepts no connection.
func (h *history) send(s send, broker int32) bool {
	const brokerTimeout, clientTimeout = time.Second, 1200 * ms
	socket, err := h.cluster.DialContext(h.t.Context(), "tcp", h.brokers[broker].Addr())
	if err != nil {
		return false
	}
	r := &record{value: s.Value, broker: broker, request: span{from: time.Now()}, copies: map[int32][]span{}}
	h.records[s.Value] = r
	batch := rawclient.NewBatch(s.Value).At(time.Now().Add(-s.Age).UnixMilli())
	request := &kmsg.ProduceRequest{Version: 7, Acks: s.Acks, TimeoutMillis: int32(brokerTimeout / ms), Topics: []kmsg.ProduceRequestTopic{
		{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Bytes()}}},
	}}
	conn := rawclient.New(socket, "shop")
	conn.SetTimeout(clientTimeout)
	h.sending.Go(func() {
		defer conn.Close()
		response, err := conn.Request(request) // With acks=0, this waits for the timeout or the end of the connection.
		r.request.until = time.Now()
		isAcknowledged := err == nil && response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode == 0
		r.countsAsDelivered = isAcknowledged || s.Acks == 0
	})
	return true
}

func (h *history) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatalf("%v\n%v", err, h)
	}
}

// String has the steps and the metadata in the order of time.
func (h *history) String() string {
	lines := slices.Clone(h.diary)
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range h.states {
		lines = append(lines, fmt.Sprintf("%s     leader %d, ISR %v, ELR %v", clock(s.from), s.Leader, s.ISR, s.ELR))
	}
	slices.SortStableFunc(lines, func(a, b string) int { return strings.Compare(strings.Fields(a)[0], strings.Fields(b)[0]) })
	return h.script.String() + "\n" + strings.ReplaceAll(strings.Join(lines, "\n"), "explanations.", "") + "\n"
}

func clock(t time.Time) string { return t.Format("04:05.000") }
