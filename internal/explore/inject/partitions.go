package inject

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/faults"
)

// AddPartitions is the fault that the topics of --input get twice as many partitions, and that the rest of the input goes
// to the new ones. It returns those that have got records. The program learns of them only afterwards.
func (s *Steps) AddPartitions() ([]accident.Target, error) {
	s.gate.holdAll(false)
	defer s.Resume()
	counts := s.env.Command.Input.Partitions()
	for _, topic := range slices.Sorted(maps.Keys(counts)) {
		if err := s.grow(topic, counts[topic], 2*counts[topic]); err != nil {
			return nil, fmt.Errorf("add partitions to %s: %w", topic, err)
		}
		s.fault(fmt.Sprintf("%s grew from %d to %d partitions, and the new ones got input", topic, counts[topic], 2*counts[topic]))
	}
	return s.env.Command.Input.WriteRestToAdded(), nil
}

// grow adds partitions to a topic, and waits for their leaders.
func (s *Steps) grow(topic string, from, to int) error {
	c := s.env.Cluster
	q := &kmsg.CreatePartitionsRequest{
		Topics:        []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: int32(to)}},
		TimeoutMillis: int32(RejoinWithin.Milliseconds()),
	}
	_, err := engine.AskOnce[*kmsg.CreatePartitionsResponse](s.ctx, engine.Of(c).Asker(c.Brokers()[0].ID()), q)
	for p := from; p < to && err == nil; p++ {
		_, err = c.WaitLeaderContext(s.ctx, topic, int32(p))
	}
	return err
}

// PromptRefresh answers the next fetch from each topic of --input with NOT_LEADER_OR_FOLLOWER, after which a client asks
// for metadata. It reports whether those fetches have come in time.
func (s *Steps) PromptRefresh(within time.Duration) (bool, error) {
	var traps []*faults.Handle
	for topic := range s.env.Command.Input.Partitions() {
		refusal := faults.Fault{APIs: []string{"Fetch"}, Topic: topic, Error: "NOT_LEADER_OR_FOLLOWER"}
		trap, err := engine.Of(s.env.Cluster).Faults.Trap(refusal, false)
		if err != nil {
			return false, err
		}
		defer trap.Remove()
		traps = append(traps, trap)
	}
	isWaiting := func(trap *faults.Handle) bool { return trap.Hits() == 0 }
	prompted := s.Until(within, func() bool { return !slices.ContainsFunc(traps, isWaiting) })
	if prompted {
		s.Note("a fetch was refused once, so that the client would refresh its metadata")
	}
	return prompted, nil
}
