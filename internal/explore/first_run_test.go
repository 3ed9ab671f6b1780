package explore_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// firstRunSubjects do something in their first run that must change nothing about the others.
var firstRunSubjects = map[string]subject{
	"end marker": {options: refusals, want: `Lost: "order-0"`, test: func(t *testing.T, c *minikafka.Cluster) {
		_ = sendTo(t, c, "orders", "order-0")
		c.Sent("orders", "order-0", nil)
		c.Sent("orders", "order-1", sendTo(t, c, "orders", "order-1"))
		if c.FirstRun() {
			c.Produce("orders", 0, minikafka.Values("END")...)
		}
	}},
	"fault that never matches": {options: refusals, want: `ordres.*never matched`, test: func(t *testing.T, c *minikafka.Cluster) {
		c.Fault(minikafka.Fault{Topic: "ordres", Effect: minikafka.LoseAnswer})
		twoOrders(t, c)
	}},
	"fault that matches only in the first run": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{Ignore: []string{"bills"}}), passes: true, want: "were fine",
		test: inTurn(func(t *testing.T, c *minikafka.Cluster) {
			c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Topic: "bills", DelayAnswer: time.Millisecond})
			if c.FirstRun() {
				c.CreateTopic("bills", 1)
				_ = sendTo(t, c, "bills", "bill-0")
			}
		}, twoOrders),
	},
	"teardown of an ignored topic": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{Ignore: []string{"dead"}}), passes: true, want: "write-refused@orders/0_1",
		test: func(t *testing.T, c *minikafka.Cluster) {
			c.CreateTopic("dead", 1)
			err := sendTo(t, c, "orders", "order-0")
			if err != nil {
				_ = sendTo(t, c, "dead", "order-0")
			}
			c.Sent("orders", "order-0", err)
			if c.FirstRun() {
				c.DeleteTopic("orders")
				c.DeleteTopic("dead")
			}
		},
	},
	"ignored topic that the first run leaves empty": {
		options: onlyWith("write-refused", minikafka.ExploreOptions{Ignore: []string{"metrics"}}), passes: true, want: "2 were fine",
		test: inTurn(twoOrders, func(t *testing.T, c *minikafka.Cluster) {
			c.CreateTopic("metrics", 1)
			if !c.FirstRun() {
				_ = sendTo(t, c, "metrics", "sample")
			}
		}),
	},
	"topic that the first run leaves empty": {options: earlyCrash, want: `@bills/0_1`, test: inTurn(twoOrders, func(t *testing.T, c *minikafka.Cluster) {
		c.CreateTopic("bills", 1)
		if !c.FirstRun() {
			sendTwo(t, c, "bills", acks1...)
		}
	})},
	"clock that advances during the first run": {options: earlyCrash, passes: true, want: `@bills-\.\.\./0_1`, test: func(t *testing.T, c *minikafka.Cluster) {
		now := 0x6b37041b
		if c.FirstRun() {
			now--
		}
		topic := fmt.Sprintf("bills-%x", now)
		c.CreateTopic(topic, 1)
		sendTwo(t, c, topic)
	}},
}
