package lives

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	// sample is the number of lives, which MINIKAFKA_SEEDS multiplies.
	sample = 10
	// runs is how often a life's cluster works before its last start.
	runs = 3
)

func TestLives(t *testing.T) {
	for _, n := range seed.Several(t, sample) {
		t.Run(fmt.Sprintf("MINIKAFKA_SEED=%d", n), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { newLife(t, n).play() })
		})
	}
}

// place is where a record is stored.
type place struct {
	topic     string
	partition int32
	offset    int64
}

// life is the history of one directory.
type life struct {
	t       *testing.T
	random  *rand.Rand
	options cluster.Options // of the last start that has succeeded
	// flushes is set if brokers sync each record, so that a power cut loses none.
	flushes bool
	names   int // how many values and topics have been named
	// topics has the number of partitions of each topic that must exist.
	topics map[string]int

	mu           sync.Mutex // guards the following
	acknowledged map[place]string
	story        []string
}

func newLife(t *testing.T, seed uint64) *life {
	l := &life{t: t, random: rand.New(rand.NewPCG(seed, 0)), topics: map[string]int{}, acknowledged: map[place]string{}}
	l.flushes = l.oneIn(3)
	l.options = cluster.NewOptions()
	l.options.Brokers, l.options.Controllers = pick(l, 1, 2, 3, 3, 3, 4), pick(l, 1, 1, 3)
	l.options.DataDir, l.options.Seed = t.TempDir(), seed
	l.options.WaitTimeout, l.options.CheckInvariants = 15*time.Second, true
	l.options.Advice = slog.New(slog.NewTextHandler(l, nil))
	return l
}

func pick[T any](l *life, choices ...T) T { return choices[l.random.IntN(len(choices))] }

func (l *life) oneIn(n int) bool { return l.random.IntN(n) == 0 }

func (l *life) name(prefix string) string {
	l.names++
	return fmt.Sprint(prefix, "-", l.names)
}

func (l *life) tell(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.story = append(l.story, time.Now().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}

// Write adds the cluster's warnings to the story.
func (l *life) Write(line []byte) (int, error) {
	_, warning, _ := strings.Cut(strings.TrimSpace(string(line)), "msg=")
	l.tell("warning: %s", warning)
	return len(line), nil
}

func (l *life) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *life) play() {
	defer func() {
		if l.t.Failed() {
			l.t.Log(strings.Join(l.story, "\n"))
		}
	}()
	for i := range runs + 1 {
		if l.oneIn(5) {
			l.interruptStart()
		}
		l.startAndWork(i < runs)
	}
}

// startAndWork starts a cluster and checks it. With work, it then gets writes and faults.
func (l *life) startAndWork(work bool) {
	c := l.start()
	r := &run{life: l, cluster: c}
	defer r.close()
	l.check(c)
	if !work {
		return
	}
	for range l.random.IntN(16) {
		r.step()
	}
	if !l.oneIn(3) {
		r.kill()
	}
}

// start starts the cluster with changed options. Only a change of the brokers may be refused.
func (l *life) start() *mini.Cluster {
	o := l.changedOptions()
	c, err := mini.New(o)
	if isOfBrokers(err) && o.Brokers != l.options.Brokers {
		l.tell("refused: %v", err)
		o.Brokers, o.Racks = l.options.Brokers, nil
		c, err = mini.New(o)
	}
	l.must(err)
	l.options = o
	for _, topic := range o.Topics {
		if l.topics[topic.Name] == 0 {
			l.topics[topic.Name] = topic.Partitions
		}
	}
	return c
}

func isOfBrokers(err error) bool {
	return errors.Is(err, cluster.ErrDataDir) && strings.Contains(err.Error(), "holds the brokers")
}

// check compares a cluster that has just started with what its predecessors have acknowledged.
func (l *life) check(c *mini.Cluster) {
	topics := slices.Sorted(maps.Keys(l.topics))
	for _, topic := range topics {
		for p := range int32(l.topics[topic]) {
			if state, err := c.Partition(topic, p); err != nil || state.Leader < 0 {
				l.t.Fatalf("%s/%d has no leader: %+v, %v", topic, p, state, err)
			}
		}
	}
	l.must(c.WaitHealthy())
	stored := map[place]string{}
	for _, topic := range topics {
		records, err := c.Records(topic)
		l.must(err)
		for _, r := range records {
			stored[place{topic, r.Partition, r.Offset}] = string(r.Value)
		}
	}
	for at, value := range l.acknowledged {
		if l.topics[at.topic] > 0 && stored[at] != value {
			l.t.Fatalf("%+v has %q instead of %q\n%v", at, stored[at], value, c.Status())
		}
	}
}

// copyDirectory returns a directory as the death of the process would leave it. No node may be writing.
func (l *life) copyDirectory() string {
	from, to := l.options.DataDir, l.t.TempDir()
	entries, err := os.ReadDir(from)
	for _, e := range entries {
		if e.Name() == "reserve" || e.Name() == "lock" { // They have no data.
			continue
		}
		data, readErr := os.ReadFile(filepath.Join(from, e.Name()))
		err = errors.Join(err, readErr, os.WriteFile(filepath.Join(to, e.Name()), data, 0o600))
	}
	if err != nil {
		l.t.Error(err)
	}
	return to
}
