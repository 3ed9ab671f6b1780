package swarm

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// roundFaults are what may happen in a round, each to a random partition or its replicas.
var roundFaults = []struct {
	needs  feature
	weight int
	cause  func(*run, partition)
}{
	{always, 2, func(r *run, p partition) { r.burst(pick(r.rng, data...), pick(r.rng, 1, 10)) }},
	{always, 2, (*run).moveLeader},
	{always, 3, func(r *run, p partition) { r.end(r.replica(p)) }},
	{always, 3, func(r *run, _ partition) { r.startOne() }},
	{always, 1, func(r *run, p partition) { r.slowLinks(r.replica(p)) }},
	{always, 1, func(r *run, _ partition) { r.heal() }},
	{always, 1, (*run).rest},
	{always, 3, (*run).diverge},
	{always, 2, (*run).changeLeaderTwice},
	{always, 1, (*run).bounce},
	{powerCuts, 2, (*run).undoTruncation},
	{deletion, 2, (*run).deleteRecords},
	{reassignment, 2, (*run).reassign},
	{pauses, 2, (*run).pause},
	{cuts, 1, (*run).cut},
	{cuts, 1, (*run).isolate},
	{cuts, 1, (*run).losePackets},
	{slowDisks, 2, func(r *run, p partition) { r.slowDisk(r.state(p).Leader) }},
	{slowDisks, 5, (*run).interruptMarkers},
	{badDisks, 1, (*run).breakDisk},
	{badDisks, 2, (*run).fillDisk},
	{lostAnswers, 2, (*run).loseAnswers},
	{controllers, 4, (*run).hitController},
	{reopening, 2, (*run).reopen},
	{repairs, 3, (*run).reopenDamaged},
	{repairs, 2, (*run).loseFile},
	{growth, 3, (*run).addBroker},
	{scribbling, 3, (*run).scribble},
	{tuning, 8, func(r *run, _ partition) { r.tuner.changeDuringFaults() }},
	{unclean, 8, (*run).electUncleanly},
	{unclean, 1, (*run).changeMinISR},
	{meddling, 3, (*run).changeRequests},
	{meddling, 3, (*run).abortAsAdministrator},
}

func (r *run) causeFault() {
	var possible []func(*run, partition)
	for _, m := range roundFaults {
		if r.on[m.needs] {
			possible = append(possible, slices.Repeat([]func(*run, partition){m.cause}, m.weight)...)
		}
	}
	pick(r.rng, possible...)(r, pick(r.rng, data[0], pick(r.rng, r.on.partitions()...)))
}

// tell adds a line to the story, with the state of a partition.
func (r *run) tell(p partition, format string, args ...any) {
	r.say("%-32s %s", fmt.Sprintf(format, args...), describe(r.state(p)))
}

func (r *run) brokers() int { return len(r.cluster().Brokers()) }

func (r *run) broker(id int32) cluster.Node { return r.cluster().Brokers()[id] }

func (r *run) running(id int32) bool { return id >= 0 && r.broker(id).State() == cluster.Running }

// replica returns a random replica of a partition.
func (r *run) replica(p partition) int32 {
	replicas := r.state(p).Replicas
	if len(replicas) == 0 {
		return 0
	}
	return pick(r.rng, replicas...)
}

// administer sends a request to a running broker, and waits a moment at most.
func (r *run) administer(q kmsg.Request) {
	for _, id := range r.rng.Perm(r.brokers()) {
		if r.running(int32(id)) {
			r.send(int32(id), q)
			return
		}
	}
}

func (r *run) send(broker int32, q kmsg.Request) {
	c := r.cluster()
	r.working.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, _ = c.Ask(ctx, broker, q) // the checks hold whether it has an effect or not
	})
	sleep(2)
}

// mayEndUncleanly makes a broker the round's victim, unless another one is. Unclean seeds have no such limit.
func (r *run) mayEndUncleanly(id int32) bool {
	return r.on[unclean] || r.victim.CompareAndSwap(-1, id) || r.victim.Load() == id
}

// end shuts a broker down, crashes it, or cuts its power.
func (r *run) end(id int32) {
	if oneIn(r.rng, 4) {
		r.shutDown(id)
	} else {
		r.kill(id)
	}
}

// kill ends a broker uncleanly if that is allowed.
func (r *run) kill(id int32) {
	switch {
	case !r.running(id):
	case !r.mayEndUncleanly(id):
		r.shutDown(id)
	case r.on[powerCuts] && oneIn(r.rng, 2):
		r.tell(data[0], "power off %d", id)
		_ = r.broker(id).PowerOff() // a bad disk may just have halted it
	default:
		r.tell(data[0], "crash %d", id)
		_ = r.broker(id).Crash()
	}
}

func (r *run) shutDown(id int32) {
	if r.running(id) {
		r.tell(data[0], "shut down %d", id)
		_ = r.broker(id).Shutdown()
	}
}

// startOne starts or resumes a broker, and reports whether there was one.
func (r *run) startOne() bool {
	for _, id := range r.rng.Perm(r.brokers()) {
		if !r.running(int32(id)) {
			r.start(r.broker(int32(id)))
			return true
		}
	}
	return false
}

func (r *run) start(n cluster.Node) {
	switch n.State() {
	case cluster.Running:
	case cluster.Paused:
		r.tell(data[0], "resume %v", n)
		r.must(n.Resume())
	default:
		r.tell(data[0], "start %v", n)
		if !n.IsController() {
			r.must(n.Disk(cluster.Disk{}))
		}
		r.must(n.Restart())
	}
}

func (r *run) pause(p partition) {
	if id := r.replica(p); r.running(id) {
		r.tell(p, "pause %d", id)
		_ = r.broker(id).Pause()
	}
}

// slowLinks delays what other brokers send to one.
func (r *run) slowLinks(to int32) {
	d := time.Duration(pick(r.rng, 60, 200, 400)) * time.Millisecond
	r.say("delay messages to %d by %v", to, d)
	for from := range int32(r.brokers()) {
		if from != to {
			r.must(r.cluster().Delay(r.broker(from), r.broker(to), d, d/4))
		}
	}
}

func (r *run) cut(p partition) {
	if from, to := r.replica(p), r.replica(p); from != to {
		r.tell(p, "cut the link from %d to %d", from, to)
		r.must(r.cluster().Cut(r.broker(from), r.broker(to)))
	}
}

func (r *run) losePackets(p partition) {
	if from, to := r.replica(p), r.replica(p); from != to {
		r.tell(p, "lose packets from %d to %d", from, to)
		r.must(r.cluster().Lose(r.broker(from), r.broker(to), 0.3))
	}
}

func (r *run) heal() {
	r.say("heal all links")
	r.must(r.cluster().Heal())
}

func (r *run) slowDisk(id int32) {
	if r.running(id) {
		d := time.Duration(pick(r.rng, 30, 100, 200)) * time.Millisecond
		r.say("slow the disk of %d by %v", id, d)
		r.must(r.broker(id).Disk(cluster.Disk{SlowWrites: d, SlowReads: d / 10}))
	}
}

func (r *run) breakDisk(p partition) {
	if id := r.replica(p); r.running(id) && r.mayEndUncleanly(id) {
		n := 1 + r.rng.IntN(5)
		disk := pick(r.rng, cluster.Disk{FailWrite: n}, cluster.Disk{FailSync: 1}, cluster.Disk{FailRead: n})
		r.tell(p, "break the disk of %d: %v", id, disk)
		r.must(r.broker(id).Disk(disk))
	}
}

// fillDisk lets a disk run full in the middle of some writes.
func (r *run) fillDisk(p partition) {
	if id := r.replica(p); r.running(id) && r.mayEndUncleanly(id) {
		r.tell(p, "fill the disk of %d", id)
		r.must(r.broker(id).Disk(cluster.Disk{FullAfter: 1 + r.rng.Int64N(500)}))
		r.burst(p, 10)
	}
}

// loseAnswers lets a broker carry out the next few requests without answering.
func (r *run) loseAnswers(p partition) {
	id := max(r.state(p).Leader, 0)
	r.tell(p, "lose answers of %d", id)
	_, err := r.cluster().Fault(faults.Fault{
		Brokers: []int32{id}, Effect: faults.LoseAnswer, Count: 4, Probability: 0.5, Seed: r.rng.Uint64(),
		Match: func(q kmsg.Request) bool { return q.Key() != kmsg.Fetch.Int16() },
	})
	r.must(err)
}

// hitController crashes, pauses or isolates the active controller, after it has repaired the others.
func (r *run) hitController(partition) {
	r.heal()
	for _, n := range r.cluster().Controllers() {
		r.start(n)
	}
	active, err := r.cluster().Controller()
	r.must(err)
	switch r.rng.IntN(3) {
	case 0:
		r.say("crash %v", active)
		r.must(active.Crash())
	case 1:
		r.say("pause %v", active)
		r.must(active.Pause())
	default:
		r.say("isolate %v", active)
		r.must(r.cluster().Split(active))
	}
	r.paths.take(controllerChange)
}

// rest stops the clients for so long that replicas stop their raft.
func (r *run) rest(p partition) {
	r.tell(p, "rest")
	r.idle.Store(true)
	sleep(2500)
	r.idle.Store(false)
}

func (r *run) deleteRecords(p partition) {
	s := r.state(p)
	if !r.on[deletion] || p.topic != topic || !r.running(s.Leader) || s.HighWatermark <= s.LogStart {
		return
	}
	to := pick(r.rng, s.HighWatermark, s.HighWatermark, s.LogStart+1, s.LogStart+1+r.rng.Int64N(s.HighWatermark-s.LogStart))
	r.tell(p, "delete records below %d", to)
	r.model.deleting(p, to)
	r.send(s.Leader, &kmsg.DeleteRecordsRequest{Version: 1, TimeoutMillis: 10, Topics: []kmsg.DeleteRecordsRequestTopic{{
		Topic: p.topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: p.number, Offset: to}},
	}}})
}

// assign starts a reassignment, or cancels it with nil.
func (r *run) assign(p partition, replicas []int32) {
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{
		Topic: p.topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Partition: p.number, Replicas: replicas}},
	}}
	r.administer(q)
}

// reassign moves a partition to random brokers. It may repeat the request, or cancel it.
func (r *run) reassign(p partition) {
	var to []int32
	for _, id := range r.rng.Perm(r.brokers())[:pick(r.rng, 2, 3, 3, 3)] {
		to = append(to, int32(id))
	}
	r.tell(p, "reassign to %v", to)
	r.assign(p, to)
	if oneIn(r.rng, 4) {
		r.assign(p, to)
	}
	if oneIn(r.rng, 4) {
		r.tell(p, "cancel the reassignment")
		r.assign(p, nil)
	}
}

// moveLeader elects another member of the ISR.
func (r *run) moveLeader(p partition) {
	s := r.state(p)
	others := slices.DeleteFunc(slices.Clone(s.ISR), func(id int32) bool { return id == s.Leader })
	if len(others) > 0 {
		r.elect(p, pick(r.rng, others...))
	}
}

// elect makes a replica the preferred leader, and asks for its election.
func (r *run) elect(p partition, id int32) {
	s := r.state(p)
	i := slices.Index(s.Replicas, id)
	if i < 0 || len(s.Replicas) > 3 {
		return
	}
	r.tell(p, "elect %d", id)
	r.assign(p, slices.Concat(s.Replicas[i:], s.Replicas[:i]))
	r.administer(&kmsg.ElectLeadersRequest{Version: 1, TimeoutMillis: 1000, Topics: []kmsg.ElectLeadersRequestTopic{{
		Topic: p.topic, Partitions: []int32{p.number},
	}}})
}

// addBroker adds a fifth broker, and moves a replica to it.
func (r *run) addBroker(p partition) {
	if r.brokers() == brokers {
		r.tell(p, "add a broker")
		_, err := r.cluster().AddBroker()
		r.must(err)
	}
	replicas := r.state(p).Replicas
	if len(replicas) > 0 && !slices.Contains(replicas, brokers) {
		r.tell(p, "move a replica to %d", brokers)
		r.assign(p, append(slices.Clone(replicas[:min(2, len(replicas))]), brokers))
	}
}

// repair ends all faults. Brokers return first, while links are still slow.
func (r *run) repair() {
	c := r.cluster()
	for _, n := range c.Controllers() {
		r.start(n)
	}
	if r.startOne() {
		for r.startOne() {
		}
		sleep(1000)
	}
	r.heal()
	for _, h := range c.Faults() {
		h.Remove()
	}
	for _, n := range c.Brokers() {
		r.must(n.Disk(cluster.Disk{}))
	}
	sleep(100) // a bad disk may be halting its broker
	for r.startOne() {
	}
	if r.on[unclean] {
		r.forceLeaders()
	} else if r.on[tuning] {
		r.forceLeaders(tuned)
	}
	r.must(c.WaitHealthy())
	r.tell(data[0], "healthy")
}
