package engine_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

func (v visit) rollBrokers(whileDown func(broker int32)) {
	for _, b := range v.Brokers() {
		b.Shutdown()
		time.Sleep(time.Second)
		whileDown(b.ID())
		b.Restart()
		v.WaitHealthy()
		time.Sleep(time.Second)
	}
}

func TestWhenNamesTheFaultBehindARefusal(t *testing.T) {
	t.Parallel()
	opts := []minikafka.Option{minikafka.Brokers(3), minikafka.Config("min.insync.replicas", "3"), minikafka.Config("message.max.bytes", "500")}
	for name, c := range map[string]struct {
		fault   func(visit)
		padding int
		want    string
	}{
		"the leader moves": {want: "broker 1 leads orders/0 from offset 0", fault: func(v visit) { v.MoveLeader("orders", 0, 1) }},
		"it moves after a pause": {want: "broker 1 leads orders/0 from offset 0", fault: func(v visit) {
			v.Broker(0).Pause()
			v.Broker(0).Resume()
			v.MoveLeader("orders", 0, 1)
		}},
		"the leader restarts before another broker": {want: "broker 0 shut down", fault: func(v visit) {
			v.Broker(0).Shutdown()
			v.Broker(0).Restart()
			v.WaitHealthy()
			v.Broker(2).Shutdown()
		}},
		"a follower is down": {want: "broker 1 crashed", fault: func(v visit) {
			v.Broker(1).Crash()
			v.Broker(2).Pause()
			v.Broker(2).Resume()
		}},
		"a link is slow too": {want: "broker 2 hung, and the link from broker 0 to broker 1 has a delay of 1ms", fault: func(v visit) {
			v.Broker(2).Pause()
			v.Delay(v.Broker(0), v.Broker(1), time.Millisecond, 0)
		}},
		"too many to be shown": {want: "broker 1 hung, and broker 2 hung, and the followers of orders/0 stop copying", fault: func(v visit) {
			v.Delay(v.Broker(0), v.Broker(1), time.Millisecond, 0)
			v.Broker(1).Pause()
			v.Broker(2).Pause()
			v.HoldReplication("orders", 0)
		}},
		"another partition is held": {want: "broker 2 hung", fault: func(v visit) {
			v.CreateTopic("old-orders", 1)
			v.Broker(2).Pause()
			v.HoldReplication("old-orders", 0)
		}},
		"another partition is released": {want: "the followers of orders/0 stop copying", fault: func(v visit) {
			v.CreateTopic("old-orders", 1)
			v.HoldReplication("orders", 0)
			v.HoldReplication("old-orders", 0)()
		}},
		"the leader's disk is repaired": {want: "broker 2 hung", fault: func(v visit) {
			v.Broker(2).Pause()
			v.Broker(0).Disk(minikafka.Disk{})
		}},
		"a slow disk refuses no large record": {padding: 1000, fault: func(v visit) {
			v.Broker(0).Disk(minikafka.Disk{SlowWrites: time.Millisecond})
		}},
		"a follower hangs":        {want: "broker 2 hung", fault: func(v visit) { v.Broker(2).Pause() }},
		"the record is too large": {padding: 1000, fault: func(v visit) { v.Broker(2).Pause() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := runVisit(t, opts, func(v visit) {
				c.fault(v)
				order := orderAt(-1, "order-001"+strings.Repeat(" ", c.padding), time.Now().UnixMilli())
				order.TimeoutMillis = 100
				v.send("shop", order)
				v.Sent("orders", "order-001", os.ErrInvalid)
			})
			const label = "  when    "
			got := strings.TrimPrefix(regexp.MustCompile(label+".*").FindString(report.String()), label)
			if len(report.Basis.FailedSends) != 1 || got != c.want {
				t.Errorf("got %q, want %q in:\n%v", got, c.want, report)
			}
		})
	}
}

func TestSeenNamesTheOutagesOfARollingRestart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		brokers int
		// dropped has the id that is dropped while a broker is down. late is reported after the last restart.
		dropped    map[int32]string
		late, want string
	}{
		"the first outage":     {brokers: 3, dropped: map[int32]string{0: "order-002"}, want: "broker 0"},
		"two outages":          {brokers: 3, dropped: map[int32]string{0: "order-002", 1: "order-003"}, want: "broker 0, broker 1"},
		"any of three":         {brokers: 3, late: "order-002", want: "broker 2, broker 1, broker 0"},
		"too many to be shown": {brokers: 4, late: "order-002", want: "several brokers"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := runVisit(t, []minikafka.Option{minikafka.Brokers(c.brokers)}, func(v visit) {
				v.send("shop", orderNow(-1, "order-001"))
				v.Sent("orders", "order-001", nil)
				v.rollBrokers(func(broker int32) {
					if id := c.dropped[broker]; id != "" {
						v.Sent("orders", id, nil)
					}
				})
				if c.late != "" {
					v.Sent("orders", c.late, nil)
				}
			})
			var got []string
			for _, match := range regexp.MustCompile(`(?:At|Between) .*s, (.*) shut down`).FindAllStringSubmatch(report.String(), -1) {
				got = append(got, match[1])
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %s in:\n%v", got, c.want, report)
			}
		})
	}
}
