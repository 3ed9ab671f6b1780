package mini

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/election"
)

func TestAStartNamesPartitionsWithoutALeader(t *testing.T) {
	t.Parallel()
	var said strings.Builder
	stored := storedCluster{advice: slog.New(slog.NewTextHandler(&said, nil))}
	orders := &election.Topic{Name: "orders", Partitions: []*election.Partition{{Leader: 0}, {Leader: 1}}}
	image := &election.Image{Topics: election.Topics{}.With(orders)}

	stored.warnOfLeaderless(image)
	if said.Len() > 0 {
		t.Errorf("all partitions have a leader, but the start says: %s", &said)
	}
	orders.Partitions[1].Leader = -1
	stored.warnOfLeaderless(image)
	if !strings.Contains(said.String(), "partitions=1 first=orders/1") {
		t.Errorf("the start does not name orders/1: %q", &said)
	}
}
