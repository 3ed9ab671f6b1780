package adminapi

import (
	"errors"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

func TestChangesOfARunningBroker(t *testing.T) {
	t.Parallel()
	const overrides = " max.connections.per.ip.overrides=127.0.0.1:5"
	parse := func(text string) map[string]string {
		all := map[string]string{}
		for field := range strings.FieldsSeq(text) {
			name, value, _ := strings.Cut(field, "=")
			all[name] = value
		}
		return all
	}
	for _, row := range []struct{ static, now, accepted, refused string }{
		{accepted: "max.connections=1", refused: "max.connections=0"},
		{accepted: "max.connections.per.ip=1", refused: "max.connections.per.ip=0"},
		{static: overrides, accepted: "max.connections.per.ip=0"},
		{now: "max.connections.per.ip=0" + overrides, refused: "max.connections.per.ip=0"},
		{accepted: "group.consumer.assignment.interval.ms=15000", refused: "group.consumer.assignment.interval.ms=15001"},
		{
			static:   "group.streams.max.assignment.interval.ms=20000",
			accepted: "group.streams.assignment.interval.ms=20000", refused: "group.streams.assignment.interval.ms=20001",
		},
		{static: "group.share.min.assignment.interval.ms=5", accepted: "group.share.assignment.interval.ms=5", refused: "group.share.assignment.interval.ms=4"},
		{accepted: "listeners=inside://[::1]:1", refused: "listeners=nonsense"},
		{accepted: "listeners=INSIDE://:1,SSL://:2", refused: "listeners=INSIDE://:1,OTHER://:2"},
		{accepted: "listeners=INSIDE://:0,SSL://:0", refused: "listeners=INSIDE://:1,SSL://:1"},
		{accepted: "listeners=INSIDE://127.0.0.1:1,SSL://[::1]:1", refused: "listeners=INSIDE://:1,INSIDE://:2"},
		{refused: "listeners=SSL://:1"},
		{refused: "listener.security.protocol.map="},
		{now: "listeners=nonsense", accepted: "listeners=nonsense message.max.bytes=5"},
		{accepted: "num.io.threads=1000"},
	} {
		b := broker.New(broker.Config{ID: 1, Static: parse(row.static), Listeners: []broker.Listener{{Name: "INSIDE", Protocol: "PLAINTEXT"}}})
		now := parse(row.now)
		b.Publish(&election.Image{BrokerConfigs: map[int32]map[string]string{1: now}})
		if err := checkBrokerChange(b, now, parse(row.accepted), true); err != nil {
			t.Errorf("%s: %v", row.accepted, err)
		}
		if err := checkBrokerChange(b, now, parse(row.refused), true); row.refused != "" && !errors.Is(err, election.ErrInvalidRequest) {
			t.Errorf("%s: %v, want a refusal", row.refused, err)
		}
	}
}
