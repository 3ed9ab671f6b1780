package main

import (
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// parse reads the flags that can be repeated.
func parse(topic, set, feature string) (cluster.Options, error) {
	f := serveFlags{brokers: 1, timings: "fast"}
	for _, flag := range []struct {
		to    *[]string
		value string
	}{{&f.topics, topic}, {&f.set, set}, {&f.features, feature}} {
		if flag.value != "" {
			*flag.to = []string{flag.value}
		}
	}
	return f.options()
}

func TestFlagsThatRepeat(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		topic, set, feature string
		ok                  func(cluster.Options) bool
	}{
		{"orders:6", "", "", func(o cluster.Options) bool { return o.Topics[0].Partitions == 6 && o.Topics[0].ReplicationFactor == 0 }},
		{"orders:6:2", "", "", func(o cluster.Options) bool {
			return o.Topics[0].Name == "orders" && o.Topics[0].ReplicationFactor == 2
		}},
		{"", "a.b=c=d:e", "", func(o cluster.Options) bool { return o.Configs["a.b"] == "c=d:e" }},
		{"", "0:a=1", "", func(o cluster.Options) bool { return o.BrokerConfigs[0]["a"] == "1" }},
		{"", "controller:a=1", "", func(o cluster.Options) bool { return o.ControllerConfigs["a"] == "1" }},
		{"", "a=", "", func(o cluster.Options) bool { v, ok := o.Configs["a"]; return ok && v == "" }},
		{"", "", "group.version=1", func(o cluster.Options) bool { return o.Features["group.version"] == 1 }},
	} {
		if o, err := parse(c.topic, c.set, c.feature); err != nil || !c.ok(o) {
			t.Errorf("%+v: %+v, %v", c, o, err)
		}
	}
	for text, ok := range map[string]bool{
		"A:SSL:h:1": true, "A:SASL_SSL:h:1,h:2=a:1,a:2": true, "A:SSL": false, "A": false, ":SSL:h:1": false,
	} {
		f := serveFlags{brokers: 2, timings: "fast", listeners: []string{text}, users: []string{"alice:a:b"}}
		o, err := f.options()
		if (err == nil) != ok || ok && (o.Users["alice"] != "a:b" || o.Listeners[0].Name != "A" || o.Listeners[0].Listen[0] != "h:1") {
			t.Errorf("--listener %q: %+v, %v", text, o.Listeners, err)
		}
	}
	for _, text := range []string{":3", "orders:", "orders:0", "orders:-1", "orders:x", "orders:1:0", "orders:1:x", "orders:1:1:1"} {
		if _, err := parse(text, "", ""); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("--topic %q: %v, want an error that names it", text, err)
		}
	}
	for _, text := range []string{"a", "=1", "1:=1", "x:a=1", "-1:a=1", "controllers:a=1", ":a=1"} {
		if _, err := parse("", text, ""); err == nil {
			t.Errorf("--set %q was accepted", text)
		}
	}
	for _, text := range []string{"group.version", "group.version=", "=1", "group.version=x", "group.version=70000"} {
		if _, err := parse("", "", text); err == nil {
			t.Errorf("--feature %q was accepted", text)
		}
	}
}

func TestParsePartition(t *testing.T) {
	t.Parallel()
	if topic, p, err := control.ParsePartition("my.topic/12"); err != nil || topic != "my.topic" || p != 12 {
		t.Errorf("got %s/%d, %v", topic, p, err)
	}
	for _, text := range []string{"", "orders", "orders/", "/1", "orders/-1", "orders/x", "orders/99999999999"} {
		if _, _, err := control.ParsePartition(text); err == nil {
			t.Errorf("%q was taken", text)
		}
	}
}

func TestServeFlags(t *testing.T) {
	t.Parallel()
	f := serveFlags{
		brokers: 3, listen: []string{"127.0.0.1:0", "127.0.0.2:0"}, controllers: 3, timings: "kafka", dataDir: "d",
		brokerIDs: []int32{4, 5}, racks: []string{"a", "b"}, advertise: []string{"h:1", "h:2"},
	}
	o, err := f.options()
	if err != nil {
		t.Fatal(err)
	}
	if len(o.BrokerIDs) != 2 || o.Brokers != 2 || o.Controllers != 3 || o.DataDir != "d" || len(o.Listen) != 2 ||
		len(o.Racks) != 2 || len(o.Advertise) != 2 || !o.Timings.WaitForOldSession {
		t.Errorf("got %+v", o)
	}
	if replicas := o.Configs["default.replication.factor"]; replicas != "2" {
		t.Errorf("topics have %s replicas on 2 brokers, unless --topic says otherwise", replicas)
	}
	f.timings = "slow"
	if _, err := f.options(); err == nil {
		t.Error("--timings slow was accepted")
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"orders:6:2", "2:a=b", "controller:a=b", "x=1", "orders/3"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if text == "" {
			return
		}
		if o, err := parse(text, "", ""); err == nil && o.Topics[0].Partitions < 1 {
			t.Errorf("--topic %q gives a topic without partitions", text)
		}
		if o, err := parse("", text, ""); err == nil && len(o.Configs)+len(o.BrokerConfigs)+len(o.ControllerConfigs) != 1 {
			t.Errorf("--set %q sets nothing, or more than one thing", text)
		}
		_, _ = parse("", "", text)
		if topic, p, err := control.ParsePartition(text); err == nil && (topic == "" || p < 0) {
			t.Errorf("control.ParsePartition(%q) = %q, %d", text, topic, p)
		}
	})
}
