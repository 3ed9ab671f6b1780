package swarm

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

// Tests may do all of this, so the cluster must not blame itself for the results.

// electUncleanly leaves a partition with one replica that has missed records, and makes it the leader.
func (r *run) electUncleanly(p partition) {
	s := r.state(p)
	followers := slices.DeleteFunc(slices.Clone(s.Replicas), func(id int32) bool { return id == s.Leader })
	if len(followers) == 0 {
		return
	}
	behind := pick(r.rng, followers...)
	r.end(behind)
	sleep(pick(r.rng, 10, 300))
	r.burst(p, pick(r.rng, 0, 3, 10))
	sleep(pick(r.rng, 10, 300, 700))
	r.mostly(func() { r.deleteRecords(p) })
	r.deposeAllBut(behind, s.Replicas)
	r.start(r.broker(behind))
	sleep(pick(r.rng, 10, 100, 1500))
	before := r.state(p)
	r.tell(p, "elect uncleanly")
	r.electAnyReplica()
	sleep(20)
	if now := r.state(p); now.Leader == behind && before.Leader != behind {
		r.paths.take(map[bool]path{true: uncleanLeader, false: uncleanCoordinator}[p.topic == topic])
	}
	r.mostly(func() { r.writeUnsafely(p, behind) }, func() { r.startOne() }, func() { r.burst(p, 5) },
		func() { r.deleteRecords(p) }, func() { r.startOne() })
}

// deposeAllBut ends the other replicas, or cuts them off. A leader that is cut off goes on acknowledging records.
func (r *run) deposeAllBut(survivor int32, replicas []int32) {
	for _, id := range replicas {
		switch {
		case id == survivor:
		case r.on[cuts] && oneIn(r.rng, 2):
			r.say("isolate %d", id)
			r.must(r.cluster().Split(r.broker(id)))
		default:
			r.end(id)
			sleep(pick(r.rng, 0, 20))
		}
	}
}

// electAnyReplica asks for an unclean election in those of the partitions that have no leader. None means all.
func (r *run) electAnyReplica(in ...partition) {
	q := &kmsg.ElectLeadersRequest{Version: 1, TimeoutMillis: 1000, ElectionType: 1}
	for _, p := range in {
		q.Topics = append(q.Topics, kmsg.ElectLeadersRequestTopic{Topic: p.topic, Partitions: []int32{p.number}})
	}
	r.administer(q)
}

// forceLeaders elects leaders in a repaired cluster, where no replica may be left that is known to be in sync.
func (r *run) forceLeaders(in ...partition) {
	r.eventually("the cluster does not recover", func() error {
		r.electAnyReplica(in...)
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return r.cluster().WaitHealthyContext(ctx)
	})
}

// changeMinISR also makes the controller forget the eligible leader replicas.
func (r *run) changeMinISR(p partition) {
	value := pick(r.rng, "1", "2", "3")
	r.tell(p, "set min.insync.replicas=%s", value)
	r.administer(configRequest(kmsg.ConfigResourceTypeTopic, p.topic, "min.insync.replicas", value))
}

// abortAsAdministrator aborts the open transactions of a partition, and no coordinator knows of it.
func (r *run) abortAsAdministrator(p partition) {
	if !r.on[transactions] || p == transactionState || p == shareState {
		return
	}
	if p == data[0] {
		r.wrote.await()
	}
	r.tell(p, "abort open transactions")
	_ = r.abortOpenTransactions(p) // The partition may have no leader.
}

// abortOpenTransactions does what kafka-transactions.sh does for transactions that hang.
func (r *run) abortOpenTransactions(p partition) error {
	delete(r.inspector.leaders, p)
	a, err := r.inspector.ask(p, &kmsg.DescribeProducersRequest{
		Topics: []kmsg.DescribeProducersRequestTopic{{Topic: p.topic, Partitions: []int32{p.number}}},
	})
	if err != nil {
		return err
	}
	for _, producer := range a.(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0].ActiveProducers {
		if producer.CurrentTxnStartOffset < 0 {
			continue
		}
		_, err := r.inspector.ask(p, &kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{{
			ProducerID: producer.ProducerID, ProducerEpoch: int16(producer.ProducerEpoch), CoordinatorEpoch: producer.CoordinatorEpoch,
			Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: p.topic, Partitions: []int32{p.number}}},
		}}})
		if err != nil {
			return err
		}
		r.paths.take(administratorAborts)
	}
	return nil
}

// changeRequests lets a Handle weaken the next few writes and commits, without telling their clients.
func (r *run) changeRequests(p partition) {
	r.tell(p, "change requests")
	weaken := func(q *faults.Request) (kmsg.Response, error) {
		switch body := q.Body.(type) {
		case *kmsg.ProduceRequest:
			body.Acks = 1
		case *kmsg.OffsetCommitRequest:
			body.Topics[0].Partitions[0].Offset = 0
		}
		r.paths.take(requestChanged)
		return q.Work()
	}
	_, err := r.cluster().Fault(
		faults.Fault{APIs: []string{"Produce"}, ClientID: "idempotent", Count: 5, Handle: weaken},
		faults.Fault{APIs: []string{"OffsetCommit"}, Count: 5, Handle: weaken},
	)
	r.must(err)
}

// scribble lets a Handle overwrite a Fetch response. That must harm nobody else.
func (r *run) scribble(p partition) {
	s := r.state(p)
	if !r.running(s.Leader) {
		return
	}
	r.tell(p, "scribble on a response")
	const client = "scribbler"
	fault, err := r.cluster().Fault(faults.Fault{APIs: []string{"Fetch"}, ClientID: client, Handle: func(q *faults.Request) (kmsg.Response, error) {
		a, err := q.Work()
		if fetched, is := a.(*kmsg.FetchResponse); is && len(fetched.Topics) > 0 {
			part := &fetched.Topics[0].Partitions[0]
			part.HighWatermark = 0
			if n := len(part.RecordBatches); n > 0 {
				clear(part.RecordBatches[n-5:])
				r.paths.take(responseScribbled)
			}
		}
		return a, err
	}})
	r.must(err)
	defer fault.Remove()
	_, _ = r.newClient(client, nil).askBroker(s.Leader, fetchRequest(p, max(s.LogStart, s.HighWatermark-1), readUncommitted))
}
