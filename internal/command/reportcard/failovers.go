package reportcard

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

// delay is how long a broken cluster stays as it is.
const delay = 300 * time.Millisecond

// step is a step of a failover.
type step = func() error

// inOrder takes steps until one fails.
func inOrder(steps ...step) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// moment lets the client continue for a moment.
func (r *run) moment() error { return r.sleep(delay) }

// excuse follows a step that destroys records. Those that are sent from now on must not be lost.
func (r *run) excuse() error {
	r.excused = r.sent()
	return nil
}

// each does something to one broker after the other.
func (r *run) each(do func(cluster.Node) error) step {
	return func() error {
		for _, b := range r.Brokers() {
			if err := do(b); err != nil {
				return err
			}
		}
		return nil
	}
}

// lead makes a broker the leader of a partition.
func (r *run) lead(partition, broker int32) step {
	return func() error {
		return accident.Move(r.Cluster, accident.Target{Topic: topic, Partition: partition}, broker)
	}
}

// replaced waits until a partition has another leader than old.
func (r *run) replaced(partition int32, old cluster.Node) step {
	return func() error {
		return r.Wait("another leader", func() bool {
			p, err := r.Partition(topic, partition)
			return err == nil && p.Leader >= 0 && p.Leader != old.ID()
		})
	}
}

// meet sets faults, and waits until the producer has met them all.
func (r *run) meet(all ...faults.Fault) error {
	hits := 0
	for i := range all {
		all[i].APIs, all[i].Topic = []string{"Produce"}, topic
		hits += all[i].Count
	}
	handle, err := r.Fault(all...)
	if err != nil {
		return err
	}
	return r.require(func() bool { return handle.Hits() >= hits })
}

// crash lets a broker crash and return. It takes the results of the call that has found the broker.
func (r *run) crash(b cluster.Node, err error) error {
	if err != nil {
		return err
	}
	return inOrder(b.Crash, r.moment, b.Restart, r.WaitHealthy)
}

func leaderCrash(r *run) error {
	old, err := r.WaitLeader(topic, 0)
	if err != nil {
		return err
	}
	return inOrder(old.Crash, r.replaced(0, old), r.moment, old.Restart, r.WaitHealthy)
}

func coordinatorCrash(r *run) error { return r.crash(r.Coordinator(group)) }

func transactionCoordinatorCrash(r *run) error {
	return r.crash(r.TransactionCoordinator(transactionalID))
}

func preferredElection(r *run) error {
	preferred := r.Brokers()[0]
	return inOrder(preferred.Shutdown, preferred.Restart, r.WaitHealthy, r.moment, r.awaitDelivery, r.lead(0, preferred.ID()))
}

func lateElection(r *run) error {
	next := r.Brokers()[0]
	cut := func() error { return r.Cut(r.Controllers()[0], next) }
	elect := func() error {
		_, err := r.Elect(topic, 0, false)
		return err
	}
	return inOrder(next.Shutdown, next.Restart, r.WaitHealthy, r.awaitDelivery, cut, elect, r.visited(next), r.Heal, r.WaitHealthy)
}

// visited waits for a moment, and until the client has sent records to a broker or has asked it for metadata. It gives up
// on a client that backs off for longer than any usual one.
func (r *run) visited(b cluster.Node) step {
	const longestBackoff = 10 * time.Second
	return func() error {
		visits, err := r.Fault(faults.Fault{APIs: []string{"Produce", "Metadata"}, Brokers: []int32{b.ID()}, Effect: faults.Observe})
		if err := cmp.Or(err, r.moment()); err != nil {
			return err
		}
		r.await(longestBackoff, func() bool { return visits.Hits() > 0 || r.producer.Ended() })
		return nil
	}
}

func lostAnswer(r *run) error { return r.meet(faults.Fault{Count: 3, Effect: faults.LoseAnswer}) }

func errorAndLostAnswer(r *run) error {
	lost := faults.Fault{Partitions: []int32{1}, Count: 1, Effect: faults.LoseAnswer}
	refused := faults.Fault{Partitions: []int32{0}, Count: 1, Error: "NOT_LEADER_OR_FOLLOWER", DelayRequest: delay}
	return r.meet(lost, refused)
}

func allDown(r *run) error {
	return inOrder(r.each(cluster.Node.Crash), r.moment, r.each(cluster.Node.Restart), r.WaitHealthy)
}

func powerCut(r *run) error {
	return inOrder(r.each(cluster.Node.PowerOff), r.excuse, r.moment, r.each(cluster.Node.Restart), r.WaitHealthy)
}

func pause(r *run) error {
	old, err := r.WaitLeader(topic, 0)
	if err != nil {
		return err
	}
	return inOrder(old.Pause, r.replaced(0, old), r.moment, old.Resume, r.WaitHealthy)
}

func rebalanceDuringCrash(r *run) error {
	joins, err := r.Fault(faults.Fault{APIs: []string{"JoinGroup", "ConsumerGroupHeartbeat"}, Effect: faults.Observe, Match: isJoin})
	if err != nil {
		return err
	}
	if err := r.consume(); err != nil {
		return err
	}
	second := r.consumers[len(r.consumers)-1]
	r.await(max(starting, r.timeout), func() bool { return joins.Hits() > 0 || second.Ended() })
	if joins.Hits() == 0 {
		return errors.New("the second consumer did not join the group")
	}
	return coordinatorCrash(r)
}

func isJoin(q kmsg.Request) bool {
	heartbeat, is := q.(*kmsg.ConsumerGroupHeartbeatRequest)
	return !is || heartbeat.MemberEpoch == 0
}

func connectionResets(r *run) error {
	reset := r.each(cluster.Node.CloseClientConnections)
	return inOrder(reset, r.moment, r.awaitDelivery, reset, r.moment, r.awaitDelivery, reset)
}

// restartWith restarts a broker with changes. It then leads its partition again, so that the client must use it.
func (r *run) restartWith(b cluster.Node, kafkaVersion, listen string) error {
	restart := func() error { return b.RestartWith(kafkaVersion, listen) }
	return inOrder(b.Shutdown, restart, r.WaitHealthy, r.lead(b.ID(), b.ID()))
}

// returnAs is restartWith, and then waits for the producer.
func (r *run) returnAs(b cluster.Node, kafkaVersion, listen string) error {
	if err := r.restartWith(b, kafkaVersion, listen); err != nil {
		return err
	}
	return r.awaitDelivery()
}

// upgradeFrom returns the version at which a rolling upgrade begins, for a card of a valid version.
func upgradeFrom(version string) string {
	if r, _ := release.Find(version); r.Name == release.Latest {
		return "3.9"
	}
	return version
}

func rollingUpgrade(r *run) error {
	upgrade := func(b cluster.Node) error { return r.returnAs(b, release.Latest, "") }
	return inOrder(r.each(upgrade), func() error { return rollback(r) })
}

func rollback(r *run) error {
	return r.each(func(b cluster.Node) error { return r.returnAs(b, r.version, "") })()
}

// upgradeEarly upgrades the brokers without a client. One that asks for versions only at its start then learns the new ones.
func upgradeEarly(r *run) error {
	return r.each(func(b cluster.Node) error { return r.restartWith(b, release.Latest, "") })()
}

func newAddress(r *run) error { return r.returnAs(r.Brokers()[0], "", "127.0.0.1:0") }

func recreatedTopic(r *run) error {
	remove := func() error { return r.DeleteTopic(topic) }
	create := func() error { return r.CreateTopic(orders()) }
	return inOrder(r.lead(0, 1), r.lead(0, 2), r.awaitDelivery, remove, create, r.excuse)
}

// silentConnections silences one connection of the producer, and one on which the consumer fetches. Both stay silent for as
// long as the row lasts.
func silentConnections(r *run) error {
	const forever = 24 * time.Hour
	_, err := r.Fault(faults.Fault{APIs: []string{"Fetch"}, DelayRequest: forever, Effect: faults.CloseBeforeWork})
	if err != nil {
		return err
	}
	silence, err := accident.Arm(r.Cluster, accident.Accident{Kind: accident.SilentConnection, Target: accident.Target{Topic: topic}, Outage: forever})
	if err != nil {
		return err
	}
	return r.require(silence.Happened)
}

// hungLeader spares the group's coordinator, so that the row does not depend on where that is.
func hungLeader(r *run) error {
	coordinator, err := r.Coordinator(group)
	if err != nil {
		return err
	}
	old := r.Brokers()[(coordinator.ID()+1)%partitions]
	return inOrder(r.lead(old.ID(), old.ID()), old.Pause, r.replaced(old.ID(), old))
}
