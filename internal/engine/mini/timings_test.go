package mini

import (
	"testing"

	"github.com/minikafka/minikafka/server/cluster"
)

func TestTimersFollowThoseThatAreSet(t *testing.T) {
	t.Parallel()
	const heartbeat, session = "broker.heartbeat.interval.ms", "broker.session.timeout.ms"
	for _, c := range []struct{ set, value, follows, want string }{
		{heartbeat, " 2000 ", session, "8000"},
		{heartbeat, "100", session, "1000"},
		{session, "200", heartbeat, "50"},
		{session, "9000", heartbeat, "200"},
		{"group.consumer.min.heartbeat.interval.ms", "5000", "group.consumer.heartbeat.interval.ms", "5000"},
		{"group.share.heartbeat.interval.ms", "50", "group.share.min.heartbeat.interval.ms", "50"},
	} {
		o := cluster.NewOptions()
		o.BrokerConfigs = map[int32]map[string]string{0: {c.set: c.value}}
		brokers, controller, err := Properties(o)
		if err != nil || brokers[0][c.follows] != c.want || controller[c.follows] != c.want {
			t.Errorf("%+v: %s and %s, %v", c, brokers[0][c.follows], controller[c.follows], err)
		}
	}
	o := cluster.NewOptions()
	o.Configs = map[string]string{heartbeat: "2000", session: "2000"}
	if l, err := plan(o); err != nil || len(l.warnings) != 1 {
		t.Errorf("a session that ends between heartbeats gets no warning: %v", err)
	}
}

func TestTimeoutsThatAreSetNeedNoFault(t *testing.T) {
	t.Parallel()
	const lag, session = "replica.lag.time.max.ms", "broker.session.timeout.ms"
	for name, c := range map[string]struct {
		set  func(*cluster.Options)
		want [3]bool // the lag of brokers 0 and 1, and the session
	}{
		"defaults":        {func(*cluster.Options) {}, [3]bool{true, true, true}},
		"Kafka's timings": {func(o *cluster.Options) { o.Timings = cluster.KafkaTimings() }, [3]bool{true, true, true}},
		"a config":        {func(o *cluster.Options) { o.Configs = map[string]string{session: "1000"} }, [3]bool{true, true, false}},
		"of one broker":   {func(o *cluster.Options) { o.BrokerConfigs = map[int32]map[string]string{1: {lag: "500"}} }, [3]bool{true, false, true}},
		"changed timings": {func(o *cluster.Options) { o.Timings.Configs[lag] = "100" }, [3]bool{false, false, true}},
	} {
		o := cluster.NewOptions()
		o.Brokers = 2
		c.set(&o)
		l, err := plan(o)
		if err != nil {
			t.Fatal(err)
		}
		lags := func(broker int) bool { return l.brokers[broker].Timing.Replication.LagNeedsFault }
		if got := [3]bool{lags(0), lags(1), l.controller.Timing.SessionNeedsFault}; got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
