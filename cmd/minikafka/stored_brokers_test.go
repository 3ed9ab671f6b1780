package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

func removing(ids ...int32) func(cluster.Cluster) error {
	return func(c cluster.Cluster) (err error) {
		for _, id := range ids {
			err = errors.Join(err, c.RemoveBroker(id))
		}
		return err
	}
}

func TestSettingsStartTheStoredBrokers(t *testing.T) {
	t.Parallel()
	const refused = "holds the brokers"
	for name, test := range map[string]struct {
		first            string
		meanwhile        func(cluster.Cluster) error
		settings, second string
		want             string
	}{
		"no node.id":        {settings: "num.partitions=2", want: "[0 1 2]"},
		"other ids":         {first: "--broker-ids 4,7", settings: "num.partitions=2", want: "[4 7]"},
		"the first id":      {first: "--broker-ids 1,2", settings: "node.id=1", want: "[1 2]"},
		"a later id":        {settings: "node.id=1", want: refused},
		"a new id":          {first: "--broker-ids 1,2", settings: "node.id=0", want: refused},
		"a removed id":      {meanwhile: removing(0), settings: "node.id=0", want: "[1 2]"},
		"the first id left": {meanwhile: removing(0), settings: "node.id=1", want: "[1 2]"},
		"fewer replicas":    {meanwhile: removing(2), settings: "create.topics=orders:1:3", want: "[0 1]"},
		"flags for three":   {settings: "node.id=0", second: "--topic orders:1:3 --racks a,b,c", want: "[0 1 2]"},
		"flags for the added": {
			first: "--brokers 1", meanwhile: addBroker, settings: "node.id=0", second: "--topic orders:1:2", want: "[0 1]",
		},
		"too few by a flag": {settings: "node.id=0", second: "--brokers 1", want: refused},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if test.meanwhile == nil {
				test.meanwhile = removing()
			}
			if said := serveOnce(t, dir, test.first, test.meanwhile); strings.Contains(said, "error: ") {
				t.Fatal(said)
			}
			flags := test.second + " --config " + textFile(t, "log.retention.hours=1\n"+test.settings)
			for range 2 { // A start must not keep the next one from working.
				var got string
				said := serveOnce(t, dir, flags, func(c cluster.Cluster) error {
					got = fmt.Sprint(lists.Map(c.Brokers(), cluster.Node.ID))
					return nil
				})
				if got != test.want && (test.want != refused || !strings.Contains(said, refused)) {
					t.Fatalf("got the brokers %q, want %q: %s", got, test.want, said)
				}
			}
		})
	}
}

func TestImageStartsFromItsVolume(t *testing.T) {
	t.Parallel()
	dockerfile, err := os.ReadFile("packages/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	var entrypoint []string
	list := regexp.MustCompile(`ENTRYPOINT (.*)`).FindSubmatch(dockerfile)[1]
	if err := json.Unmarshal(list, &entrypoint); err != nil {
		t.Fatal(err)
	}
	p := newPlace(t)
	args := append(entrypoint[1:], "--data-dir", t.TempDir(), "--no-sync")
	const topics = "KAFKA_CREATE_TOPICS=orders:1"
	for _, start := range []struct {
		env, flags string
		brokers    int
	}{
		{env: topics, brokers: 1},
		{brokers: 3}, // Without a setting, the default adds brokers.
		{env: topics, brokers: 3},
		{flags: "--brokers=4", brokers: 4},
		{brokers: 4},
	} {
		p.env = strings.Fields(start.env)
		s := p.start(p.command(slices.Concat(args, strings.Fields(start.flags))...))
		if got := len(lists.Split(s.bootstrap)); got != start.brokers {
			t.Fatalf("%+v: got %d brokers: %s", start, got, s.stderr)
		}
		s.signal(syscall.SIGTERM)
	}
}

// defaultReplicasOf creates a topic as a client does that leaves the number of replicas to the brokers.
func defaultReplicasOf(t *testing.T, bootstrap, topic string) (int16, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client := kafkaClient(t, bootstrap)
	defer client.Close()
	created, err := kadm.NewClient(client).CreateTopic(ctx, 1, -1, nil, topic)
	return created.ReplicationFactor, err
}

func TestChosenReplicationFactorsSink(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	args := []string{
		"--listen=127.0.0.1:0", "--no-sync", "--data-dir", t.TempDir(),
		"--set=offsets.topic.num.partitions=1", "--set=transaction.state.log.num.partitions=1",
	}
	s := p.serve(args...)
	want := func(topic string, replicas int16) {
		t.Helper()
		if got, err := defaultReplicasOf(t, p.status().Brokers[0].Addr, topic); got != replicas || err != nil {
			t.Errorf("%s has %d replicas, want %d: %v", topic, got, replicas, err)
		}
	}
	p.must("remove", "2")
	want("of-two", 2)
	p.must("wait", "coordinator", "group:readers")
	p.must("remove", "1")
	s.signal(syscall.SIGTERM)
	p.serve(args...)
	want("of-one", 1)
	p.must("wait", "coordinator", "transaction:till")
}

func TestOtherReplicationFactorsStay(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		flags, change string
		want          int16 // -1 is a refusal
	}{
		"the user's":         {"--set=default.replication.factor=3", "remove 2", -1},
		"beside the user's":  {"--set=offsets.topic.replication.factor=3", "remove 2", 2},
		"with a broker down": {"", "crash 2", 3},
		"with a new broker":  {"--brokers=2", "add", 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			p.serve(append(strings.Fields(test.flags), "--listen=127.0.0.1:0")...)
			p.must(strings.Fields(test.change)...)
			if got, err := defaultReplicasOf(t, p.status().Brokers[0].Addr, "orders"); got != test.want {
				t.Errorf("got %d replicas, want %d: %v", got, test.want, err)
			}
		})
	}
	t.Run("of the other commands", func(t *testing.T) {
		t.Parallel()
		said := serveOnce(t, t.TempDir(), "", func(c cluster.Cluster) error {
			if err := c.RemoveBroker(2); err != nil {
				return err
			}
			_, err := defaultReplicasOf(t, c.Bootstrap(), "orders")
			return err
		})
		if !strings.Contains(said, "INVALID_REPLICATION_FACTOR") {
			t.Errorf("want a refusal, got %q", said)
		}
	})
}
