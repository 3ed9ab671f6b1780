package swarm

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Sequences are faults in a row, at moments that chance alone would hardly ever meet.

// A moment is something that a worker does, and that a sequence may wait for.
type moment chan struct{}

func (m moment) announce() {
	select {
	case m <- struct{}{}:
	default:
	}
}

// await reports whether the moment has come soon enough.
func (m moment) await() bool {
	select {
	case <-m:
		return true
	case <-time.After(3 * time.Second):
		return false
	}
}

// diverge gives a leader records that no other replica has, and replaces it.
func (r *run) diverge(p partition) {
	old := r.state(p).Leader
	if !r.running(old) {
		return
	}
	release := r.hold(p)
	r.writeUnsafely(p, old)
	if !oneIn(r.rng, 4) {
		r.slowLinks(old)
	}
	if oneIn(r.rng, 2) {
		r.end(old)
		sleep(60)
	} else {
		r.moveLeader(p)
	}
	release()
	r.burst(p, pick(r.rng, 0, 10, 25))
	r.mostly(func() { r.moveLeader(p) }, func() { r.deleteRecords(p) }, func() { r.startOne() })
}

// undoTruncation lets a former leader truncate its log, and forget that in a power cut.
func (r *run) undoTruncation(p partition) {
	old := r.state(p).Leader
	if !r.running(old) || !r.mayEndUncleanly(old) {
		return
	}
	release := r.hold(p)
	r.writeUnsafely(p, old)
	r.shutDown(old) // which syncs the records
	release()
	r.burst(p, 10)
	sleep(60)
	r.start(r.broker(old))
	sleep(pick(r.rng, 50, 900))
	r.slowLinks(old)
	r.burst(p, 3)
	sleep(pick(r.rng, 1, 100, 500))
	r.tell(p, "power off %d", old)
	_ = r.broker(old).PowerOff()
	r.burst(p, 3)
	sleep(100)
	release = r.hold(p) // so that watermarks arrive before any entry
	r.start(r.broker(old))
	sleep(pick(r.rng, 0, 600, 600))
	release()
}

func (r *run) hold(p partition) (release func()) {
	r.tell(p, "hold replication")
	release, err := r.cluster().HoldReplication(p.topic, p.number)
	r.must(err)
	return release
}

// mostly takes each step with a chance of two in three.
func (r *run) mostly(steps ...func()) {
	for _, step := range steps {
		sleep(5)
		if !oneIn(r.rng, 3) {
			step()
		}
	}
}

// changeLeaderTwice lets two leaders pass, and records be deleted, before one replica hears of it.
func (r *run) changeLeaderTwice(p partition) {
	behind := r.replica(p)
	r.slowLinks(behind)
	r.moveLeader(p)
	r.mostly(func() { r.deleteRecords(p) }, func() { r.elect(p, pick(r.rng, behind, r.replica(p))) })
	if oneIn(r.rng, 3) {
		sleep(pick(r.rng, 100, 400, 800))
		r.end(r.state(p).Leader)
	}
}

// fallFarBehind leaves a replica with several messages to copy, over links so slow that the next faults meet the copy.
func (r *run) fallFarBehind(p partition) {
	behind := r.replica(p)
	r.slowLinks(behind)
	sizes := []int{100, 20_000, 20_000, 120_000}
	if oneIn(r.rng, 10) {
		sizes = []int{900_000} // The replica stays in the ISR, whose messages are larger.
	} else {
		r.end(behind)
	}
	r.tell(p, "write a backlog for %d", behind)
	for range 12 {
		one, encoded := r.plainRecord()
		encoded.Value = one.value(pick(r.rng, sizes...))
		r.write(p, one, encoded)
	}
	sleep(100)
	r.start(r.broker(behind))
	if s := r.state(p); s.Leader >= 0 && s.Log(s.Leader).LogEnd-s.Log(behind).LogEnd >= 12 {
		r.paths.take(largeBacklog)
	}
}

// bounce ends a broker, and starts it again at once.
func (r *run) bounce(p partition) {
	id := r.replica(p)
	r.end(id)
	r.start(r.broker(id))
}

// isolate cuts a leader off until it is replaced. It accepts records meanwhile.
func (r *run) isolate(p partition) {
	id := r.state(p).Leader
	if !r.running(id) {
		return
	}
	r.tell(p, "isolate %d", id)
	r.must(r.cluster().Split(r.broker(id)))
	r.writeUnsafely(p, id)
	sleep(1300)
	r.heal()
}

// interruptMarkers disturbs the coordinator while the end of a transaction waits for a slow disk.
func (r *run) interruptMarkers(p partition) {
	if !r.on[transactions] {
		return
	}
	p = pick(r.rng, p, consumerOffsets, transactionState)
	slow := r.state(p).Leader
	r.slowDisk(slow)
	if !r.decided.await() {
		return
	}
	r.paths.take(interruptedMarkers)
	if p == transactionState {
		sleep(r.rng.IntN(200))
		r.newEpoch(p)
		return
	}
	pick(r.rng, r.moveLeader, r.moveLeader, r.newEpoch)(transactionState)
	sleep(pick(r.rng, 5, 20))
	r.kill(slow)
}

// newEpoch gives a leader another epoch, by taking a follower away. The follower is added again.
func (r *run) newEpoch(p partition) {
	s := r.state(p)
	follower := r.replica(p)
	if len(s.Replicas) != 3 || follower == s.Leader {
		return
	}
	r.tell(p, "remove and add replica %d", follower)
	r.assign(p, slices.DeleteFunc(slices.Clone(s.Replicas), func(id int32) bool { return id == follower }))
	r.assign(p, s.Replicas)
}

// expireMarkers lets the cleaners remove tombstones and markers. It does so only while all replicas
// are in sync: one that is away for longer than delete.retention.ms misses them, in Kafka too.
func (r *run) expireMarkers() {
	witness := r.broker(r.replica(data[0]))
	if r.on[transactions] && r.wrote.await() { // it stores the state of producers with an open transaction
		r.shutDown(witness.ID())
		r.start(witness)
		r.must(r.cluster().WaitHealthy())
	}
	r.say("let tombstones and markers expire")
	r.keepMarkers("300")
	for range 5 {
		for _, p := range data {
			r.burst(p, 6)
		}
		sleep(350)
	}
	r.keepMarkers("86400000")
	r.victim.Store(-1)
	r.kill(witness.ID()) // it has to rebuild that state from the cleaned log
	r.repair()
}

func (r *run) keepMarkers(ms string) {
	for _, name := range []string{topic, consumerOffsets.topic} {
		r.configure(kmsg.ConfigResourceTypeTopic, name, "delete.retention.ms", ms)
	}
}

func (r *run) configure(kind kmsg.ConfigResourceType, resource, name, value string) {
	_, err := r.cluster().Ask(r.t.Context(), 0, configRequest(kind, resource, name, value))
	r.must(err)
}

func configRequest(kind kmsg.ConfigResourceType, resource, name, value string) *kmsg.IncrementalAlterConfigsRequest {
	return &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind, ResourceName: resource,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
	}}}
}
