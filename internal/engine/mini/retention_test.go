package mini_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestFirstCheckOfRetention(t *testing.T) {
	t.Parallel()
	const delay, interval = "log.initial.task.delay.ms", "log.retention.check.interval.ms"
	for name, c := range map[string]struct {
		configs       map[string]string
		first, second time.Duration
	}{
		"by default":            {nil, 30 * time.Second, 330 * time.Second},
		"with a delay":          {map[string]string{delay: "60000", interval: "10000"}, time.Minute, 70 * time.Second},
		"with a short interval": {map[string]string{interval: "10000"}, 10 * time.Second, 20 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				begin := time.Now()
				k := minikafka.Start(t, func(o *cluster.Options) {
					o.Configs = c.configs
					o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1, Configs: map[string]string{"retention.ms": "1"}}}
				})
				for _, due := range []time.Duration{c.first, c.second} {
					k.Produce("orders", 0, cluster.Values("stale")...)
					time.Sleep(time.Until(begin.Add(due - time.Second)))
					before := len(k.Records("orders"))
					time.Sleep(2 * time.Second)
					if after := len(k.Records("orders")); before != 1 || after != 0 {
						t.Errorf("%d records just before %v, and %d just after", before, due, after)
					}
				}
			})
		})
	}
}
