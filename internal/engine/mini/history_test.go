package mini_test

import (
	"fmt"
	"log/slog"
	"math"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/testkit/allocated"
)

// The tests of this file are not parallel, because they count the allocations of the process.

// checkSteadyCost repeats a step, and fails if the last five allocate much more than the first. Of each five the cheapest
// counts, because the brokers also work in the background.
func checkSteadyCost(t *testing.T, steps int, step func(i int)) {
	t.Helper()
	early, late := int64(math.MaxInt64), int64(math.MaxInt64)
	for i := range steps {
		switch {
		case i < 5:
			early = min(early, allocated.Bytes(func() { step(i) }))
		case i < steps-5:
			step(i)
		default:
			late = min(late, allocated.Bytes(func() { step(i) }))
		}
	}
	t.Logf("an early step allocates %d kB, and a late one %d kB", early/1000, late/1000)
	if late > 2*early {
		t.Errorf("the cost has more than doubled in %d steps", steps)
	}
}

func TestStartsKeepTheirCost(t *testing.T) {
	options := []minikafka.Option{
		minikafka.Brokers(3), minikafka.DataDir(t.TempDir()), minikafka.Topic("orders", 60), minikafka.Logger(slog.New(slog.DiscardHandler)),
	}
	start := func(int) { minikafka.Start(t, options...).Close() }
	start(0) // The first two starts have little to read.
	start(0)
	checkSteadyCost(t, 25, start)
}

func TestLeaderChangesKeepTheirCost(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	checkSteadyCost(t, 300, func(i int) {
		c.MoveLeader("orders", 0, int32(i+1)%3)
		c.Produce("orders", 0, minikafka.Values("a book")...)
	})
}

func TestNewTopicsKeepTheirCost(t *testing.T) {
	c := minikafka.Start(t, minikafka.Brokers(3))
	checkSteadyCost(t, 1000, func(i int) {
		c.CreateTopic(fmt.Sprint("orders.", i), 1)
		c.CreateTopic("short-lived", 1)
		c.DeleteTopic("short-lived")
	})
}

func TestNewACLsKeepTheirCost(t *testing.T) {
	c := minikafka.Start(t, minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"))
	stage := engine.Of(c.Unchecked())
	checkSteadyCost(t, 1000, func(i int) {
		create := &kmsg.CreateACLsRequest{Version: 2}
		for _, name := range []string{fmt.Sprint("orders.", i), "short-lived"} {
			create.Creations = append(create.Creations, kmsg.CreateACLsRequestCreation{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
				Principal: "User:alice", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
			})
		}
		if _, err := stage.Ask(t.Context(), 0, create); err != nil {
			t.Fatal(err)
		}
		resp, err := stage.Ask(t.Context(), 0, &kmsg.DeleteACLsRequest{Version: 2, Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: new("short-lived"), ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}}})
		if err != nil || len(resp.(*kmsg.DeleteACLsResponse).Results[0].MatchingACLs) != 1 {
			t.Fatalf("got %+v and %v, want one deleted ACL", resp, err)
		}
	})
}
