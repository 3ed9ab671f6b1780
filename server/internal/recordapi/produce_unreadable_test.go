package recordapi

import (
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/replication"
)

func TestReassignmentThatOnlyTheReplicaKnows(t *testing.T) {
	t.Parallel()
	older := &election.Partition{Replicas: []int32{0}}
	if !isReassigning(older, replication.State{Replicas: []int32{0, 1}}) {
		t.Error("a replica that the request's image lacks does not count as a reassignment")
	}
	if isReassigning(older, replication.State{Replicas: []int32{0}}) {
		t.Error("unchanged replicas count as a reassignment")
	}
}
