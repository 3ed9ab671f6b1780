package mini_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// createdWith creates a topic with one replica and one config, and returns the error code.
func createdWith(t *testing.T, c *minikafka.Cluster, topic, name, value string) int16 {
	t.Helper()
	resp, err := requestOnce(t, c.Addrs()[0], &kmsg.CreateTopicsRequest{Version: 3, TimeoutMillis: 60_000, Topics: []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: 1, ReplicationFactor: 1, Configs: []kmsg.CreateTopicsRequestTopicConfig{{Name: name, Value: &value}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
}

// producedAt sends a record to orders whose timestamp is some time ahead, and returns the error code.
func producedAt(t *testing.T, c *minikafka.Cluster, acks int16, ahead time.Duration) int16 {
	t.Helper()
	batch := rawclient.NewBatch("a").At(time.Now().Add(ahead).UnixMilli()).Bytes()
	resp, err := requestOnce(t, c.Addrs()[0], &kmsg.ProduceRequest{Version: 7, Acks: acks, TimeoutMillis: 60_000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
}

// The results for 3.6 and 3.9 are those of real brokers of 3.6.2 and 3.9.1.
func TestMinISRAboveTheReplicas(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]int16{"2.1": kerr.NotEnoughReplicas.Code, "3.6": kerr.NotEnoughReplicas.Code, "3.7": 0, "3.9": 0} {
		c := minikafka.Start(t, minikafka.KafkaVersion(version), minikafka.Topic("orders", 1, minikafka.TopicConfig("min.insync.replicas", "2")))
		if got := producedAt(t, c, 1, 0); got != 0 || values(c.Records("orders")) != "a" {
			t.Errorf("as %s, acks=1 gets the error %d, and consumers get %q", version, got, values(c.Records("orders")))
		}
		if got := producedAt(t, c, -1, 0); got != want {
			t.Errorf("as %s, acks=all gets the error %d, want %d", version, got, want)
		}
	}
}

func TestTimestampLimitsOfOlderVersions(t *testing.T) {
	t.Parallel()
	difference := minikafka.Config("log.message.timestamp.difference.max.ms", "600000")
	after := minikafka.Config("log.message.timestamp.after.max.ms", "9000000")
	as39 := minikafka.KafkaVersion("3.9")
	for name, test := range map[string]struct {
		options      []minikafka.Option
		past, future bool // whether two hours are accepted
	}{
		"4.0":          {[]minikafka.Option{minikafka.KafkaVersion("4.0")}, true, false},
		"3.9":          {[]minikafka.Option{as39}, true, true},
		"a difference": {[]minikafka.Option{as39, difference}, false, false},
		"both limits":  {[]minikafka.Option{as39, difference, after}, false, true},
	} {
		c := minikafka.Start(t, append(test.options, minikafka.Topic("orders", 1))...)
		for ahead, accepted := range map[time.Duration]bool{-2 * time.Hour: test.past, 0: true, 2 * time.Hour: test.future} {
			if got := producedAt(t, c, -1, ahead); (got == 0) != accepted {
				t.Errorf("%s: a record that is %v ahead gets the error %d", name, ahead, got)
			}
		}
	}
}

func TestTopicConfigsOfOlderVersions(t *testing.T) {
	t.Parallel()
	clusters := map[string]*minikafka.Cluster{}
	for _, version := range []string{"3.9", "4.0", "4.1"} {
		clusters[version] = minikafka.Start(t, minikafka.KafkaVersion(version))
	}
	for _, test := range []struct{ name, value, refusedFrom string }{
		{"message.format.version", "3.0", "4.0"},
		{"message.downconversion.enable", "false", "4.0"},
		{"message.timestamp.difference.max.ms", "0", "4.0"},
		{"message.timestamp.difference.max.ms", "-1", "3.9"},
		{"segment.bytes", "14", "4.1"},
		{"segment.bytes", "13", "3.9"},
	} {
		for version, c := range clusters {
			got := createdWith(t, c, test.name+test.value, test.name, test.value)
			if refused := got == kerr.InvalidConfig.Code; refused != (version >= test.refusedFrom) || (!refused && got != 0) {
				t.Errorf("as %s, %s=%s gets the error %d", version, test.name, test.value, got)
			}
		}
	}
}

// Controllers replay their log, so the next start must not judge the creation of a topic by the rules of its own version.
func TestDirectoryKeepsTheTopicsOfAnotherVersion(t *testing.T) {
	t.Parallel()
	dir := minikafka.DataDir(t.TempDir())
	c := minikafka.Start(t, dir, minikafka.KafkaVersion("3.9"), minikafka.Topic("orders", 1, minikafka.TopicConfig("message.format.version", "3.0")))
	c.Produce("orders", 0, minikafka.Values("a")...)
	c.Close()
	for _, version := range []string{"4.4", "3.9"} {
		c := minikafka.Start(t, dir, minikafka.KafkaVersion(version))
		if got := values(c.Records("orders")); got != "a" {
			t.Errorf("as %s, the records are %q", version, got)
		}
		if got := createdWith(t, c, "bills", "message.format.version", "3.0"); (got == 0) != (version == "3.9") {
			t.Errorf("as %s, a new topic with a dropped config gets the error %d", version, got)
		}
		c.Close()
	}
}
