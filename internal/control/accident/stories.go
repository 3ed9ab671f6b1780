package accident

import (
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// Story is a kind of accident.
type Story struct {
	Kind Kind
	// Replicas is how many in-sync replicas it needs.
	Replicas int
	// Outage is the default. Without one, a crashed broker returns as soon as another leads.
	Outage time.Duration

	play     func(*scene)
	sentence string
}

// DefaultOutage is longer than the patience of careless clients.
const DefaultOutage = 3 * time.Second

// Stories are all kinds of accidents.
var Stories = []Story{
	{CrashBeforeWrite, 1, 0, crashBeforeWrite, "WHO crashes when WHAT arrives"},
	{CrashBeforeReplication, 2, 0, crashBeforeReplication, "WHO crashes before its followers have WHAT"},
	{CrashBeforeAnswer, 1, 0, crashBeforeAnswer, "WHO crashes when WHAT is replicated, before it answers"},
	{NoLeader, 1, DefaultOutage, noLeader, "WHO crashes when WHAT arrives, and no broker takes over for OUTAGE"},
	{LeaderMoves, 2, 0, leaderMoves, "WHO hands over to another broker when WHAT arrives"},
	{TooFewReplicas, 2, DefaultOutage, tooFewReplicas, "WHO loses all its followers for OUTAGE when WHAT arrives"},
	{Pause, 1, DefaultOutage, pause, "WHO freezes for OUTAGE when WHAT arrives"},
	{UncleanElection, 2, DefaultOutage, uncleanElection, "WHO crashes, and for OUTAGE only a replica that has missed WHAT is left"},
}

// StoryOf returns the zero Story for an unknown kind.
func StoryOf(k Kind) Story {
	if i := slices.IndexFunc(Stories, func(s Story) bool { return s.Kind == k }); i >= 0 {
		return Stories[i]
	}
	return Story{}
}

// Tell tells the story in a sentence, with words for the broker, the request and the outage.
func (s Story) Tell(who, what, outage string) string {
	return strings.NewReplacer("WHO", who, "WHAT", what, "OUTAGE", outage).Replace(s.sentence)
}

func (s Story) fits(where string, replicas int) error {
	if replicas < s.Replicas {
		return refuse("%s needs %d in-sync replicas, and %s has %d: use more brokers and replicas", s.Kind, s.Replicas, where, replicas)
	}
	return nil
}

func crashBeforeWrite(s *scene) {
	s.crash(s.was.Leader)
	s.drop(errUnwritten)
	s.failover()
	s.outage()
}

func crashBeforeReplication(s *scene) {
	release := s.stall()
	end := s.state().Log(s.was.Leader).LogEnd
	s.request.work()
	s.await("the leader to store the request", func(p cluster.PartitionState) bool {
		return closed(s.request.worked) || s.request.needsFollowers() && p.Log(s.was.Leader).LogEnd > end
	})
	if closed(s.request.worked) {
		s.lastAnswer()
	}
	s.crash(s.was.Leader)
	release()
	s.drop(errUnwritten)
	s.failover()
	s.outage()
}

func crashBeforeAnswer(s *scene) {
	s.work()
	s.crash(s.was.Leader)
	s.drop(errUnanswered)
	s.failover()
	s.outage()
}

// noLeader takes the partition's other replicas away. Any config could elect one of them, and
// to crash them would stop the rest of a small cluster too.
func noLeader(s *scene) {
	s.reassigned = true
	// Twice: Kafka keeps removed replicas in the ELR until the next change, and would wait for them.
	s.reassign([]int32{s.was.Leader})
	s.reassign([]int32{s.was.Leader})
	s.crash(s.was.Leader)
	s.drop(errUnwritten)
	s.outage()
}

func leaderMoves(s *scene) {
	s.move(s.followers()[0])
	s.request.pass()
}

func tooFewReplicas(s *scene) {
	for _, id := range s.followers() {
		s.stop(id, engine.Node.Shutdown)
	}
	s.awaitISR(s.was.Leader)
	s.request.pass()
	s.until(s.request.Finished())
	s.outage()
}

func pause(s *scene) {
	s.stop(s.was.Leader, engine.Node.Pause)
	s.request.pass()
	s.outage()
}

func uncleanElection(s *scene) {
	stale, others := s.followers()[0], s.followers()[1:]
	s.crash(stale)
	s.awaitISR(without(s.was.ISR, stale)...)
	s.work()
	s.lastAnswer()
	for _, id := range append(others, s.was.Leader) {
		s.crash(id)
	}
	s.do(func() error { return s.revive(stale) })
	s.await("an election", func(p cluster.PartitionState) bool { return p.Leader == stale || p.Leader < 0 })
	if s.state().Leader == stale {
		s.failover()
	}
	s.outage()
}
