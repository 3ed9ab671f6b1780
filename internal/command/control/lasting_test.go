package control

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
)

func TestChangesOutlastThePeriodicChecks(t *testing.T) {
	t.Parallel()
	for change, shows := range map[string][]string{
		"groups reset readers orders --to=1":           {"groups readers -> orders/0: committed 1,"},
		"groups reset billing --to=end":                {"groups billing -> orders/0: committed 3,"},
		"groups delete billing":                        {"groups -> there are no groups"},
		"topics create bills:2":                        {"topics describe bills -> bills/1"},
		"topics alter orders --set=segment.ms=7000000": {"topics describe orders -> segment.ms=7000000"},
		"topics empty orders":                          {"groups billing -> the records before offset 3 are deleted"},
		"topics delete orders":                         {"topics describe orders -> bad-request: unknown topic"},
		"move orders/0 1":                              {"wait leader orders/0 -> broker 1"},
		"add":                                          {"status -> broker 2"},
	} {
		t.Run(change, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c := minikafka.Start(t, minikafka.Brokers(2), minikafka.Topic("orders", 1, minikafka.Replicas(0, 0, 1)),
					minikafka.Config("offsets.topic.num.partitions", "1"), minikafka.Config("auto.leader.rebalance.enable", "false"))
				e := NewExecutor(c.Unchecked())
				write(t, e, "orders", 0, minikafka.Values("a", "b", "c")...)
				script(t, e, "groups reset billing orders", change)
				script(t, e, shows...)
				time.Sleep(25 * time.Minute) // The rarest check, that of offsets, runs every ten minutes.
				script(t, e, shows...)
			})
		})
	}
}

func TestAResetToATimeBefore1970IsRefused(t *testing.T) {
	e := newExecutor(t)
	write(t, e, "orders", 0, minikafka.Values("a", "b", "c")...)
	script(t, e, "groups reset billing orders/0 --to=2",
		"groups reset billing --to=0027-01-08T12:00:00Z -> bad-request", "groups reset billing --to=1970-01-01T00:00:00+01:00 -> bad-request",
		"groups billing -> committed 2,", "groups reset billing --to=1970-01-01 -> orders/0 at 0")
}
