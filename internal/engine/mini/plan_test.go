package mini

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/cluster"
)

// options are the defaults with edits.
func options(edits ...func(*cluster.Options)) cluster.Options {
	o := cluster.NewOptions()
	for _, edit := range edits {
		if edit != nil {
			edit(&o)
		}
	}
	return o
}

func layoutOf(t *testing.T, edits ...func(*cluster.Options)) *layout {
	t.Helper()
	l, err := plan(options(edits...))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestPlanNodes(t *testing.T) {
	t.Parallel()
	l := layoutOf(t)
	if len(l.brokers) != 1 || l.brokers[0].ID != 0 || len(l.controller.Peers) != 1 {
		t.Errorf("by default there are brokers %+v and controllers %v; want broker 0 and one controller", l.brokers, l.controller.Peers)
	}
	l = layoutOf(t, func(o *cluster.Options) {
		o.BrokerIDs = []int32{1, 5, 2}
		o.Racks = []string{"a", "b", "c"}
		o.Controllers = 3
	})
	var ids []int32
	var racks []string
	for _, b := range l.brokers {
		ids, racks = append(ids, b.ID), append(racks, b.Rack)
	}
	if !slices.Equal(ids, []int32{1, 5, 2}) || !slices.Equal(racks, []string{"a", "b", "c"}) {
		t.Errorf("ids %v, racks %v", ids, racks)
	}
	if !slices.Equal(l.controller.Peers, []int32{0, 1, 2}) {
		t.Errorf("controllers %v", l.controller.Peers)
	}
}

func TestPlanAddresses(t *testing.T) {
	t.Parallel()
	cases := []struct {
		name              string
		edit              func(*cluster.Options)
		listen, advertise []string
	}{
		{"default", nil, []string{"127.0.0.1:0", "127.0.0.1:0"}, []string{"", ""}},
		{"next ports follow", func(o *cluster.Options) { o.Listen = []string{"127.0.0.1:9092"} }, []string{"127.0.0.1:9092", "127.0.0.1:9093"}, []string{"", ""}},
		{"one each", func(o *cluster.Options) { o.Listen = []string{"127.0.0.1:7000", "[::1]:7"} }, []string{"127.0.0.1:7000", "[::1]:7"}, []string{"", ""}},
		{
			"clients cannot dial an unspecified address",
			func(o *cluster.Options) { o.Listen = []string{"0.0.0.0:9092"} },
			[]string{"0.0.0.0:9092", "0.0.0.0:9093"},
			[]string{"127.0.0.1:9092", "127.0.0.1:9093"},
		},
		{
			"advertised",
			func(o *cluster.Options) { o.Listen = []string{":0"}; o.Advertise = []string{"a:1", "b:2"} },
			[]string{":0", ":0"},
			[]string{"a:1", "b:2"},
		},
		{
			"next advertised ports follow",
			func(o *cluster.Options) { o.Listen = []string{":0"}; o.Advertise = []string{"a:1"} },
			[]string{":0", ":0"},
			[]string{"a:1", "a:2"},
		},
	}
	for _, tc := range cases {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			l := layoutOf(t, func(o *cluster.Options) { o.Brokers = 2 }, tc.edit)
			for i, b := range l.brokers {
				if got := b.Listeners[0]; got.Listen != tc.listen[i] || got.Advertise != tc.advertise[i] {
					t.Errorf("broker %d listens on %q and advertises %q; want %q and %q",
						b.ID, got.Listen, got.Advertise, tc.listen[i], tc.advertise[i])
				}
			}
		})
	}
}

func TestPlanConfigsComeInOrder(t *testing.T) {
	t.Parallel()
	l := layoutOf(t, func(o *cluster.Options) {
		o.BrokerIDs = []int32{1, 2}
		o.Timings = cluster.KafkaTimings()
		o.Configs = map[string]string{"num.partitions": "3", "min.insync.replicas": "2", "broker.session.timeout.ms": "7000"}
		o.ControllerConfigs = map[string]string{"min.insync.replicas": "1"}
		o.BrokerConfigs = map[int32]map[string]string{2: {"num.partitions": "4", "replica.lag.time.max.ms": "1234"}}
	})
	for i, want := range []string{"3", "4"} {
		if got := l.brokers[i].Static["num.partitions"]; got != want {
			t.Errorf("num.partitions of broker %d = %s, want %s", l.brokers[i].ID, got, want)
		}
	}
	if got := l.controller.Static["min.insync.replicas"]; got != "1" {
		t.Errorf("min.insync.replicas of the controllers = %s, want 1", got)
	}
	if got := l.brokers[0].Static["min.insync.replicas"]; got != "2" {
		t.Errorf("min.insync.replicas of the brokers = %s, want 2", got)
	}
	if got := l.controller.Timing.SessionTimeout; got != 7*time.Second {
		t.Errorf("session = %v, want the 7 s that Config set", got)
	}
	for i, want := range []time.Duration{30 * time.Second, 1234 * time.Millisecond} {
		if got := l.brokers[i].Timing.Replication.LagTime; got != want {
			t.Errorf("lag of broker %d = %v, want %v", l.brokers[i].ID, got, want)
		}
	}
}

func TestPlanTimings(t *testing.T) {
	t.Parallel()
	fast := layoutOf(t).brokers[0].Timing.Election
	if !fast.FenceOnDisconnect || fast.WaitForOldSession || fast.SessionTimeout != time.Second || fast.LeaderImbalanceCheck != 0 {
		t.Errorf("by default: %+v", fast)
	}
	kafka := layoutOf(t, func(o *cluster.Options) { o.Timings = cluster.KafkaTimings() }).brokers[0].Timing.Election
	if kafka.FenceOnDisconnect || !kafka.WaitForOldSession || kafka.SessionTimeout != 9*time.Second ||
		kafka.LeaderImbalanceCheck != 300*time.Second || kafka.ForwardTimeout != time.Minute {
		t.Errorf("Kafka's: %+v", kafka)
	}
}

func TestPlanSizesInternalTopics(t *testing.T) {
	t.Parallel()
	const name = "offsets.topic.replication.factor"
	for n, want := range map[int]string{1: "1", 2: "2", 3: "", 4: ""} {
		if got := layoutOf(t, func(o *cluster.Options) { o.Brokers = n }).brokers[0].Static[name]; got != want {
			t.Errorf("%s with %d brokers = %q, want %q", name, n, got, want)
		}
	}
	if got := layoutOf(t, func(o *cluster.Options) { o.Configs = map[string]string{name: "3"} }).brokers[0].Static[name]; got != "3" {
		t.Errorf("%s = %q, want the 3 that Config set", name, got)
	}
}

func TestPlanFeatures(t *testing.T) {
	t.Parallel()
	const elr = "eligible.leader.replicas.version"
	if got := layoutOf(t).controller.Features[elr]; got != 1 {
		t.Errorf("%s = %d by default, want 1", elr, got)
	}
	if got := layoutOf(t, func(o *cluster.Options) { o.Features = map[string]int16{elr: 0} }).controller.Features[elr]; got != 0 {
		t.Errorf("%s = %d, want 0", elr, got)
	}
}

func TestPlanRefuses(t *testing.T) {
	t.Parallel()
	cases := map[string]func(*cluster.Options){
		"0 brokers":                   func(o *cluster.Options) { o.Brokers = 0 },
		"id -1":                       func(o *cluster.Options) { o.BrokerIDs = []int32{-1} },
		"duplicate broker id 3":       func(o *cluster.Options) { o.BrokerIDs = []int32{3, 3} },
		"3 brokers, but 2 broker ids": func(o *cluster.Options) { o.Brokers = 3; o.BrokerIDs = []int32{1, 2} },
		"1 racks for 2 brokers":       func(o *cluster.Options) { o.Brokers = 2; o.Racks = []string{"a"} },
		"0 controllers":               func(o *cluster.Options) { o.Controllers = 0 },
		`"9092" is not host:port, in the option Listen`: func(o *cluster.Options) { o.Listen = []string{"9092"} },
		`"a:http"`:  func(o *cluster.Options) { o.Listen = []string{"a:http"} },
		`"a:65536"`: func(o *cluster.Options) { o.Listen = []string{"a:65536"} },
		`not enough ports after it for 2 brokers`: func(o *cluster.Options) { o.Brokers = 2; o.Listen = []string{"a:65535"} },
		"2 addresses to listen on":                func(o *cluster.Options) { o.Brokers = 3; o.Listen = []string{"a:1", "a:2"} },
		"2 advertised addresses":                  func(o *cluster.Options) { o.Brokers = 3; o.Advertise = []string{"a:1", "b:2"} },
		`advertised address "a:0"`:                func(o *cluster.Options) { o.Advertise = []string{"a:0"} },
		"set the addresses to advertise":          func(o *cluster.Options) { o.Listen = []string{":0"} },
		"follows from the option BrokerIDs":       func(o *cluster.Options) { o.Configs = map[string]string{"node.id": "1"} },
		`unknown broker config "min.insync"`:      func(o *cluster.Options) { o.Configs = map[string]string{"min.insync": "1"} },
		"min.insync.replicas":                     func(o *cluster.Options) { o.Configs = map[string]string{"min.insync.replicas": "many"} },
		"config for unknown broker 7": func(o *cluster.Options) {
			o.BrokerConfigs = map[int32]map[string]string{7: {"min.insync.replicas": "1"}}
		},
		"broker.session.timeout.ms=0":        func(o *cluster.Options) { o.ControllerConfigs = map[string]string{"broker.session.timeout.ms": "0"} },
		`unknown feature "elr"`:              func(o *cluster.Options) { o.Features = map[string]int16{"elr": 1} },
		"group.version=9: levels are 0 to 1": func(o *cluster.Options) { o.Features = map[string]int16{"group.version": 9} },
		"a topic has no name":                func(o *cluster.Options) { o.Topics = []cluster.Topic{{Name: "", Partitions: 1}} },
		"duplicate topic t": func(o *cluster.Options) {
			o.Topics = []cluster.Topic{{Name: "t", Partitions: 1}, {Name: "t", Partitions: 2}}
		},
		"topic t: 0 partitions":  func(o *cluster.Options) { o.Topics = []cluster.Topic{{Name: "t", Partitions: 0}} },
		"topic t: -1 partitions": func(o *cluster.Options) { o.Topics = []cluster.Topic{{Name: "t", Partitions: -1}} },
		`"1" is not host:port, in the listener OUTER`: func(o *cluster.Options) {
			o.Listeners = []cluster.Listener{{Name: "OUTER", Protocol: "SSL", Listen: []string{"1"}}}
		},
		`address "" is not host:port, in the option Advertise`: func(o *cluster.Options) { o.Advertise = []string{""} },
		"topic t: 2 replicas on 1 brokers":                     func(o *cluster.Options) { o.Topics = []cluster.Topic{{Name: "t", Partitions: 1, ReplicationFactor: 2}} },
		"topic t: -1 replicas on 1 brokers": func(o *cluster.Options) {
			o.Topics = []cluster.Topic{{Name: "t", Partitions: 1, ReplicationFactor: -1}}
		},
		"set either ReplicationFactor or Replicas": func(o *cluster.Options) {
			o.Topics = []cluster.Topic{{Name: "t", Partitions: 1, ReplicationFactor: 1, Replicas: map[int32][]int32{0: {0}}}}
		},
		"Replicas places 1 of 2 partitions": func(o *cluster.Options) {
			o.Topics = []cluster.Topic{{Name: "t", Partitions: 2, Replicas: map[int32][]int32{0: {0}}}}
		},
		`duplicate advertised address "a:1"`: func(o *cluster.Options) { o.Brokers = 2; o.Advertise = []string{"a:1", "a:1"} },
		"or set log.cleanup.policy for all":  func(o *cluster.Options) { o.Configs = map[string]string{"cleanup.policy": "compact"} },
		"WaitTimeout of -1s":                 func(o *cluster.Options) { o.WaitTimeout = -time.Second },
		"WaitTimeout of 0s":                  func(o *cluster.Options) { o.Timings = cluster.Timings{} },
		"RetryISR of 0s":                     func(o *cluster.Options) { o.Timings = cluster.Timings{Wait: 1, Forward: 1} },
	}
	if many := math.MaxInt; many > math.MaxInt32 { // not on 32 bits
		cases[fmt.Sprintf("topic t: %d partitions", many)] = func(o *cluster.Options) { o.Topics = []cluster.Topic{{Name: "t", Partitions: many}} }
	}
	for _, want := range slices.Sorted(maps.Keys(cases)) {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			_, err := plan(options(cases[want]))
			if !errors.Is(err, cluster.ErrOption) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an ErrOption that says %q", err, want)
			}
		})
	}
}

func TestOptionsDefaults(t *testing.T) {
	t.Parallel()
	if o := cluster.NewOptions(); o.LogLevel != slog.LevelError || o.Brokers != 1 || o.Controllers != 1 {
		t.Errorf("defaults: %+v", o)
	}
}

func TestAddedBrokerTakesNoPortOfAnotherListener(t *testing.T) {
	t.Parallel()
	first := broker.Config{Listeners: []broker.Listener{{Listen: ":9092", Advertise: "kafka:9092"}, {Listen: ":9093"}, {Listen: ":0"}}}
	got := new(layout).after([]broker.Config{first}).Listeners
	if got[0].Listen != ":9094" || got[0].Advertise != "kafka:9094" || got[1].Listen != ":9095" || got[2].Listen != ":0" {
		t.Errorf("listeners %+v, want the ports 9094, 9095 and 0", got)
	}
}
