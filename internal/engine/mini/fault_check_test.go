package mini_test

import (
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/faults"
)

func TestBadFaults(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(2))
	for _, tc := range []struct {
		want   error
		says   string
		faults []faults.Fault
	}{
		{cluster.ErrArgument, "at least one", nil},
		{cluster.ErrArgument, `unknown request "Vote": use Produce, Fetch`, []faults.Fault{{Error: "-1"}, {APIs: []string{"Vote"}, Error: "-1"}}},
		{cluster.ErrUnknownNode, "broker 7: the brokers are 0", []faults.Fault{{Brokers: []int32{0, 7}, Error: "-1"}}},
	} {
		refused(t, c, tc.want, tc.says, func(c *minikafka.Cluster) { c.Fault(tc.faults...) })
	}
	if len(c.Unchecked().Faults()) != 0 {
		t.Errorf("set all the same: %v", c.Status().Faults)
	}
}
