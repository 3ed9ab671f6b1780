package swarm

import (
	"encoding/base64"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
)

const (
	rounds = 2
	// patience is how long a repaired cluster may take for anything.
	patience = 40 * time.Second
)

// A run is one seed. Its own goroutine causes the faults, and each worker has another.
type run struct {
	t       *testing.T
	rng     *rand.Rand // only for the run's own goroutine
	on      features
	options cluster.Options
	began   time.Time
	opened  time.Time                    // the current cluster
	current atomic.Pointer[mini.Cluster] // reopening replaces it
	model   *model
	paths   paths

	topicID    [16]byte
	inspector  *client // for the run's own goroutine
	deliveries *deliveries
	tombstoned map[string]bool // keys for which a tombstone was sent; for the run's own goroutine
	recreator  *recreator
	tuner      *tuner

	workers []worker
	working sync.WaitGroup // workers, and requests that nobody waits for
	stopped atomic.Bool
	idle    atomic.Bool
	// wrote and decided wake a sequence that waits for a transaction's record, or for its end.
	wrote, decided moment
	// victim is the broker that may end uncleanly in this round, or -1.
	victim atomic.Int32

	mu       sync.Mutex // guards the following
	story    []string
	failures map[string]bool
	progress map[string]bool // by task: whether it has succeeded since the last repair
}

// A worker is a client. It keeps its state from round to round.
type worker struct {
	step   func()
	pauses []int // between two steps, in ms
	rng    *rand.Rand
}

func seedRand(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }

func newRun(t *testing.T, seed uint64) *run {
	r := &run{
		t: t, rng: seedRand(seed), began: time.Now(),
		wrote: make(moment), decided: make(moment),
		failures: map[string]bool{}, tombstoned: map[string]bool{}, progress: map[string]bool{},
	}
	r.on = chooseFeatures(r.rng)
	r.model = newModel(r)
	r.inspector = r.newClient("inspector", nil)
	r.options = r.on.options(r.rng, slog.New(logWatcher{run: r}))
	if r.on[reopening] {
		r.options.DataDir = t.TempDir()
	}
	return r
}

func (r *run) play() {
	r.open()
	defer r.finish()
	r.say("features: %v; configs: %v", r.on, r.options.Configs)
	r.prepareTopics()
	if r.on[tuning] {
		r.tuner = newTuner(r)
	}
	r.hireWorkers()
	for range rounds {
		r.round()
	}
	if !r.on[unclean] {
		r.letEachReplicaLead()
	}
	r.paths.takeConfigs(r.on)
	r.endAbruptly()
}

// endAbruptly asks for reports while clients work and faults happen, and lets the cluster close without a repair.
func (r *run) endAbruptly() {
	r.victim.Store(-1)
	r.startWorkers()
	for range r.rng.IntN(3) {
		r.causeFault()
		sleep(pick(r.rng, 0, 1, 20))
		if report := r.cluster().Audit(); len(report.Find(audit.BrokenPromise)) > 0 {
			r.fail("the audit during faults", "%v", report)
		}
	}
	leader := r.state(pick(r.rng, data...)).Leader
	if !r.running(leader) {
		return
	}
	// With slow links, the next leader may not know the high watermark that a transaction's marker has led to.
	for _, other := range r.cluster().Brokers() {
		if other.ID() != leader {
			r.must(r.cluster().Delay(r.broker(leader), other, 50*time.Millisecond, 0))
		}
	}
	r.decided.await()
	sleep(r.rng.IntN(150))
	_ = r.broker(leader).Shutdown() // It may have halted meanwhile.
}

func (r *run) round() {
	r.victim.Store(-1)
	r.startWorkers()
	r.fill()
	if r.on[bursts] && !oneIn(r.rng, 3) {
		r.diverge(data[0]) // in an epoch with many entries
	}
	if r.on[backlog] {
		r.fallFarBehind(data[0])
	}
	for range 5 + r.rng.IntN(10) {
		r.causeFault()
		sleep(pick(r.rng, 0, 1, 20, 100, 400, 1000))
		r.endIfFailed()
	}
	r.repair()
	if r.on[tuning] {
		r.tuner.judge()
	}
	r.awaitProgress()
	if r.on[expiry] {
		r.expireMarkers()
	}
	r.stopWorkers()
	r.judge()
	r.endIfFailed()
	r.judgeAudit()
	r.endIfFailed()
}

func (r *run) cluster() *mini.Cluster { return r.current.Load() }

func (r *run) open() {
	c, err := mini.New(r.options)
	r.must(err)
	r.current.Store(c)
	r.opened = time.Now()
}

// close closes the cluster, which reports what its own checks and its audit have found.
func (r *run) close() {
	c := r.cluster()
	if err := c.Close(); err != nil {
		r.fail("the cluster's own checks", "%v", err)
	}
	report := c.Audit()
	if slices.ContainsFunc(report.Findings, r.forbidden) {
		r.fail("the audit", "%v", report)
	}
}

// forbidden reports whether a finding is one that its producer's settings rule out.
func (r *run) forbidden(f audit.Finding) bool {
	if r.on[unclean] || f.Topic == tuned.topic {
		return f.Kind == audit.BrokenPromise
	}
	switch f.Kind {
	case audit.BrokenPromise, audit.ReadThenLost:
		return true
	case audit.Lost:
		return f.Producer == nil || f.Producer.Acks == -1
	case audit.Duplicated, audit.Reordered:
		return f.Producer != nil && f.Producer.Idempotent
	default:
		return false
	}
}

func (r *run) finish() {
	r.stopped.Store(true)
	r.close()
	r.working.Wait()
	if r.t.Failed() {
		r.t.Log("\n" + strings.Join(r.story, "\n"))
	}
}

// prepareTopics learns the topic's id, and lets the cluster create the internal topics.
func (r *run) prepareTopics() {
	a, err := r.inspector.askBroker(0, &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr(topic)}}})
	r.must(err)
	r.topicID = a.(*kmsg.MetadataResponse).Topics[0].TopicID
	key := shareGroup + ":" + base64.RawURLEncoding.EncodeToString(r.topicID[:]) + ":0" // as share coordinators need it
	for kind, p := range []partition{consumerOffsets, transactionState, shareState} {
		if slices.Contains(r.on.partitions(), p) {
			_, err := r.inspector.askBroker(0, &kmsg.FindCoordinatorRequest{Version: 6, CoordinatorType: int8(kind), CoordinatorKeys: []string{key}})
			r.must(err)
		}
	}
	r.must(r.cluster().WaitHealthy())
}

func (r *run) hireWorkers() {
	r.hireReaders()
	if r.on[idempotence] {
		r.hireIdempotentProducer()
	}
	if r.on[transactions] {
		r.hireTransactionalProducers()
	}
	if r.on[commits] {
		r.hireCommitter()
	}
	r.hireMembers()
	if r.on[share] {
		r.hireShareMembers()
	}
	if r.on[recreation] {
		r.hireRecreator()
	}
}

func (r *run) hire(step func(), pauses ...int) {
	r.workers = append(r.workers, worker{step, pauses, r.newRand()})
}

// newRand returns random numbers for another goroutine.
func (r *run) newRand() *rand.Rand { return seedRand(r.rng.Uint64()) }

func (r *run) startWorkers() {
	r.stopped.Store(false)
	for _, w := range r.workers {
		r.working.Go(func() {
			for !r.stopped.Load() {
				if !r.idle.Load() {
					w.step()
				}
				sleep(pick(w.rng, w.pauses...))
			}
		})
	}
}

func (r *run) stopWorkers() {
	r.stopped.Store(true)
	r.working.Wait()
}

// expectProgress names a task that must succeed after each repair.
func (r *run) expectProgress(task string) { r.progress[task] = false }

func (r *run) progressed(task string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress[task] = true
}

func (r *run) awaitProgress() {
	r.mu.Lock()
	for task := range r.progress {
		r.progress[task] = false
	}
	r.mu.Unlock()
	r.eventually("no progress", func() error {
		r.mu.Lock()
		defer r.mu.Unlock()
		for task, done := range r.progress {
			if !done {
				return fmt.Errorf("%s does not succeed", task)
			}
		}
		return nil
	})
}

// eventually ends the run unless a check passes in time.
func (r *run) eventually(kind string, check func() error) {
	deadline := time.Now().Add(patience)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			r.fail(kind, "after %v: %v\n%v", patience, err, r.cluster().Status())
		}
		r.endIfFailed()
		sleep(100)
	}
}

// say adds a line to the story, which is printed if the run fails.
func (r *run) say(format string, args ...any) {
	line := fmt.Sprintf("%7.3f ", time.Since(r.began).Seconds()) + fmt.Sprintf(format, args...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.story = append(r.story, line)
}

// fail reports the first failure of each kind. Any goroutine may call it.
func (r *run) fail(kind, format string, args ...any) {
	r.mu.Lock()
	again := r.failures[kind]
	r.failures[kind] = true
	r.mu.Unlock()
	if !again {
		r.say("FAILURE: %s", kind)
		r.t.Errorf("%s: %s", kind, fmt.Sprintf(format, args...))
	}
}

// breach is fail for a guarantee that unclean elections end.
func (r *run) breach(kind, format string, args ...any) {
	if !r.on[unclean] {
		r.fail(kind, format, args...)
	}
}

func (r *run) endIfFailed() {
	if r.t.Failed() {
		r.t.FailNow()
	}
}

// must ends the run after an error.
func (r *run) must(err error) {
	if err != nil {
		r.fail("a method of the cluster", "%v", err)
		r.t.FailNow()
	}
}
