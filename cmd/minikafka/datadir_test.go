package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/internal/testkit/wine"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestServeRemembersItsNodes(t *testing.T) {
	t.Parallel()
	p, dir := newPlace(t), t.TempDir()
	p.serve("--data-dir", dir, "--broker-ids", "4,7", "--controllers", "2", "--no-sync").signal(syscall.SIGTERM)
	p.serve("--data-dir", dir)
	if s := p.status(); len(s.Brokers) != 2 || s.Brokers[1].ID != 7 || len(s.Controllers) != 2 {
		t.Errorf("%v", s)
	}
}

func TestControlSocketInANewDataDir(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	dir := filepath.Join(p.dir, "data")
	p.env = append(p.env, controlEnv+"="+filepath.Join(dir, "control.sock"))
	p.serve("--data-dir", dir, "--no-sync", "--brokers", "1", "--listen", "127.0.0.1:0")
	if s := p.status(); len(s.Brokers) != 1 {
		t.Errorf("%v", s)
	}
}

func TestSlowSyncsGetAWarning(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		flags *serveFlags
		took  time.Duration
		warns bool
	}{
		"slow":            {&serveFlags{dataDir: "data"}, slowSync, true},
		"fast":            {&serveFlags{dataDir: "data"}, slowSync - 1, false},
		"without syncs":   {&serveFlags{dataDir: "data", noSync: true}, slowSync, false},
		"temporary files": {&serveFlags{}, slowSync, false},
	} {
		var stderr strings.Builder
		test.flags.warnOfSlowSyncs(func(string) time.Duration { return test.took }, &stderr)
		if strings.Contains(stderr.String(), "--no-sync is faster, but a real power cut") != test.warns {
			t.Errorf("%s: the start prints %q", name, stderr.String())
		}
	}
	dir := t.TempDir()
	serveOnce(t, dir, "--brokers 1", func(cluster.Cluster) error { return nil })
	if datadir.SyncTime(dir) == 0 && runtime.GOOS != "windows" { // Its clock is too coarse.
		t.Error("the syncs of a data directory cannot be measured")
	}
}

// serveOnce starts a cluster over a directory as serve does, uses it and ends it. It returns the warnings and the error.
func serveOnce(t *testing.T, dir, flags string, use func(cluster.Cluster) error) string {
	t.Helper()
	var f serveFlags
	cmd := newServe(&clientOptions{env: testEnv(t)})
	cmd.ResetFlags()
	f.register(cmd, "127.0.0.1:0")
	var stderr lockedBuffer
	err := cmd.ParseFlags(append([]string{"--data-dir", dir, "--no-sync"}, strings.Fields(flags)...))
	if err == nil {
		err = cmd.PreRunE(cmd, nil)
	}
	if err == nil {
		err = f.withCluster(&clientOptions{env: testEnv(t)}, io.Discard, &stderr, func(c cluster.Cluster, _ started) error { return use(c) })
	}
	if err != nil {
		return fmt.Sprint(stderr.String(), "error: ", err)
	}
	return stderr.String()
}

// describeCluster shows what flags can change.
func describeCluster(c cluster.Cluster) string {
	configs, _ := engine.Of(c).TopicConfigs("orders")
	client, _ := os.ReadFile(filepath.Join(c.DataDir(), "clients", "librdkafka.properties"))
	metadata, _ := engine.Of(c).Ask(context.Background(), 0, &kmsg.MetadataRequest{Version: 1})
	return fmt.Sprint(c.Status(), c.Topics(), configs, string(client), metadata)
}

// storedChange is a start with other flags over the directory of an earlier one.
type storedChange struct {
	flag          string
	first, second string
	meanwhile     func(cluster.Cluster) error // happens in the first cluster
	shows, says   string                      // patterns for the second cluster and for its warnings, which are none by default
}

func setDynamically(name, value string) func(cluster.Cluster) error {
	return func(c cluster.Cluster) error {
		_, err := engine.Of(c).Ask(context.Background(), 0, &kmsg.IncrementalAlterConfigsRequest{Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeBroker,
			Configs:      []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}},
		}}})
		return err
	}
}

func createACL(c cluster.Cluster) error {
	_, err := engine.Of(c).Ask(context.Background(), 0, &kmsg.CreateACLsRequest{Version: 1, Creations: []kmsg.CreateACLsRequestCreation{{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: "orders", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Principal: "User:shop", Host: "*", Operation: kmsg.ACLOperationRead, PermissionType: kmsg.ACLPermissionTypeAllow,
	}}})
	return err
}

func keepOrders(c cluster.Cluster) error {
	return engine.SetTopicConfigs(context.Background(), c, "orders", map[string]string{"retention.ms": "-1"})
}

func addBroker(c cluster.Cluster) error {
	_, err := c.AddBroker()
	return err
}

func useAGroup(c cluster.Cluster) error {
	_, err := c.Coordinator("readers")
	return err
}

const (
	two        = "--brokers 2 --topic orders "
	minISR     = "--set min.insync.replicas="
	authorizer = "--set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --set super.users=User:ANONYMOUS"
	offsets    = "--set offsets.topic.num.partitions="
)

var storedChanges = []storedChange{
	{flag: "set", first: two, second: two + minISR + "2", shows: "min.insync.replicas:2"},
	{flag: "set", first: two + minISR + "2", second: two + minISR + "1", shows: "min.insync.replicas:1"},
	{flag: "set", first: two + minISR + "2", second: two + minISR + "2", shows: "min.insync.replicas:2"},
	{flag: "set", first: two + minISR + "2", second: two, shows: "min.insync.replicas:2", says: "min.insync.replicas stays 2"},
	{
		flag: "set", first: two + minISR + "1", meanwhile: setDynamically("min.insync.replicas", "2"), second: two + minISR + "1",
		shows: "min.insync.replicas:2", says: "min.insync.replicas has no effect.* with 2",
	},
	{flag: "set", first: two, second: two + "--set log.retention.hours=1", shows: " retention.ms:3600000 "},
	{
		flag: "set", first: two, meanwhile: setDynamically("log.retention.ms", "7200000"), second: two + "--set log.retention.hours=1",
		shows: " retention.ms:7200000 ", says: "log.retention.hours has no effect",
	},
	{flag: "set", first: two + offsets + "1", meanwhile: useAGroup, second: offsets + "1"},
	{flag: "set", first: two + offsets + "1", meanwhile: useAGroup, second: offsets + "2", says: "num.partitions=2 has no effect.* keeps the 1"},
	{flag: "set", first: two + authorizer, meanwhile: createACL, second: two, says: "error: .* enforced ACLs, .* DropProtection"},
	{flag: "drop-protection", first: two + authorizer, meanwhile: createACL, second: "--drop-protection", says: "ACLs, but they are not enforced"},
	{flag: "topic", first: two, second: "--topic bills", shows: `\[bills orders\]`},
	{flag: "topic", first: two, second: "--topic orders:2", says: "keeps the number of partitions .*: 1, not 2"},
	{flag: "topic", first: two, second: "--topic orders:1:1", says: "keeps the replication factor .*: 2, not 1"},
	{flag: "topic", first: two, second: "--topic orders=0:1,1:0", says: "keeps the number of partitions .*: 1, not 2"},
	{flag: "topic", first: "--brokers 2 --topic orders=0", second: "--topic orders=1", says: "partition 0 is on the brokers 0, not 1"},
	{flag: "topic", first: two, second: "--topic orders,min.insync.replicas=2", shows: "min.insync.replicas:2"},
	{flag: "topic", first: two, second: "--topic orders:1:2:compact", shows: "cleanup.policy:compact"},
	{flag: "topic", first: "--brokers 1 --topic orders,retention.ms=-1", second: "--topic orders,retention.ms=5", shows: " retention.ms:5 "},
	{flag: "topic", first: "--brokers 1 --topic orders,retention.ms=-1", second: "--topic orders", shows: " retention.ms:-1 "},
	{
		flag: "topic", first: "--brokers 1 --topic orders,retention.ms=5", meanwhile: keepOrders, second: "--topic orders,retention.ms=5",
		shows: " retention.ms:-1 ", says: "keeps the retention.ms=-1 .* not 5",
	},
	{flag: "topic", first: two, second: "--topic orders,retention.sm=1", says: "unknown config retention.sm"},
	{flag: "topic", first: "--brokers 1 --topic orders,retention.ms=5", second: "--topic orders,retention.ms=5", shows: " retention.ms:5 "},
	{flag: "feature", first: two, second: "--feature group.version=0", says: "group.version keeps the level 1"},
	{flag: "kafka-version", first: two, second: "--kafka-version 3.9", says: "error: .* feature levels that Kafka 3.9 does not support"},
	{flag: "kafka-version", first: two + "--kafka-version 3.9", second: "--kafka-version 3.9"},
	{flag: "kafka-version", first: two + "--kafka-version 3.9", second: "", says: "speak as Kafka 4.4, but .* levels of an older"},
	{flag: "user", first: two, second: "--user ann:a", shows: "SASL_PLAINTEXT"},
	{flag: "user", first: two + "--user ann:a", second: "--user ann:b", shows: "password=b"},
	{flag: "user", first: two + "--user ann:a", second: "", says: "error: .* required a login, .* DropProtection"},
	{flag: "drop-protection", first: two + "--user ann:a", second: "--drop-protection", says: `has users \(ann\), but no listener asks for a password`},
	{flag: "tls", first: two + "--tls --set ssl.client.auth=required", second: "--tls", says: "error: .* required a login"},
	{
		flag: "listener", first: two + "--user ann:a", says: "error: .* a login on each listener",
		second: "--user ann:a --listener A:SASL_PLAINTEXT:127.0.0.1:0 --listener B:PLAINTEXT:127.0.0.1:0",
	},
	{flag: "user", first: two + "--user ann:a", second: "--user bob:b", says: `more users \(ann\), who can still log in`},
	{flag: "tls", first: two, second: "--tls", shows: "protocol=SSL"},
	{flag: "tls", first: two + "--tls", second: "", shows: "protocol=PLAINTEXT"},
	{flag: "brokers", first: two, second: "--brokers 3", shows: "broker 2", says: "the others are added"},
	{flag: "brokers", first: two, second: "--brokers 1", says: `error: .* holds the brokers \[0 1\]`},
	{flag: "brokers", first: two, meanwhile: addBroker, second: two, says: `keeps the brokers \[0 1 2\]`},
	{flag: "broker-ids", first: two, second: "--broker-ids 0,5", says: `error: .* holds the brokers \[0 1\]`},
	{flag: "controllers", first: two, second: "--controllers 3", says: "error: .* 1 controllers, not 3"},
	{flag: "racks", first: two + "--racks a,b", second: "--racks c,d", shows: "rack d"},
	{flag: "advertise", first: two, second: "--advertise localhost:1", shows: "localhost:2"},
	{flag: "listen", first: two, second: "--listen localhost:0 --advertise localhost:0", shows: "localhost:"},
	{flag: "listener", first: two, second: "--listener OUTER:SSL:127.0.0.1:0", shows: "protocol=SSL"},
	{flag: "timings", first: two, second: "--timings kafka", shows: "file.delete.delay.ms:60000"},
	{flag: "config", first: two, second: "--brokers 2 --config testdata/stored.properties", shows: "min.insync.replicas:2"},
}

// flagsOfTheProcess change nothing that a directory stores. The settings of --from-env are read as those of --config are.
var flagsOfTheProcess = strings.Fields("data-dir no-sync accept-loss engine ready-file with-parent log-level console stop-on-input from-env " +
	"first-producer-id fresh for-wrapper")

func TestEachFlagOnAStoredDirectory(t *testing.T) {
	t.Parallel()
	tried := map[string]bool{}
	for _, change := range storedChanges {
		tried[change.flag] = true
		t.Run(change.flag, func(t *testing.T) {
			t.Parallel()
			change.check(t)
		})
	}
	newServe(&clientOptions{env: testEnv(t)}).Flags().VisitAll(func(f *pflag.Flag) {
		if !tried[f.Name] && !slices.Contains(flagsOfTheProcess, f.Name) {
			t.Errorf("--%s is not among the flags that are tried: %v", f.Name, slices.Sorted(maps.Keys(tried)))
		}
	})
}

func (change storedChange) check(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	if change.meanwhile == nil {
		change.meanwhile = func(cluster.Cluster) error { return nil }
	}
	if said := serveOnce(t, dir, change.first, change.meanwhile); strings.Contains(said, "error: ") {
		t.Fatal(said)
	}
	var shown string
	said := serveOnce(t, dir, change.second, func(c cluster.Cluster) error {
		shown = describeCluster(c)
		return nil
	})
	if !regexp.MustCompile(change.shows).MatchString(shown) {
		t.Errorf("%q, then %q does not show %q:\n%s", change.first, change.second, change.shows, shown)
	}
	unasked := change.says == "" && (strings.Contains(said, "data directory") || strings.Contains(said, "error: "))
	if unasked || !regexp.MustCompile(change.says).MatchString(said) {
		t.Errorf("%q, then %q says %q, want %q", change.first, change.second, said, change.says)
	}
}

func TestAFailedStartDoesNotSwallowMinISR(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	var shown string
	describe := func(c cluster.Cluster) error {
		shown = describeCluster(c)
		return nil
	}
	serveOnce(t, dir, two, describe)
	if said := serveOnce(t, dir, two+minISR+"2 --listen 127.0.0.1:0,"+taken.Addr().String(), describe); !strings.Contains(said, "error: ") {
		t.Fatalf("the start on a port that is in use says %q", said)
	}
	said := serveOnce(t, dir, two+minISR+"2", describe)
	if !strings.Contains(shown, "min.insync.replicas:2") || strings.Contains(said, "no effect") {
		t.Errorf("%s\n%s", said, shown)
	}
}

func TestServeNamesItsCertificates(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newPlace(t).serve("--data-dir", dir, "--no-sync", "--brokers", "1", "--tls", "--listen", "127.0.0.1:0")
	s.signal(syscall.SIGTERM)
	if said := s.stderr.String(); !strings.Contains(said, filepath.Join(dir, "clients")) {
		t.Errorf("standard error has %q", said)
	}
}

func TestDataDirectoryWithoutSockets(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(path string) error{
		"after a failed bind": func(path string) error { return os.WriteFile(path, nil, 0o600) },
		"after a kill":        func(path string) error { return os.WriteFile(path, []byte(path+".gone"), 0o600) },
		"no socket fits":      func(path string) error { return os.Mkdir(path, 0o700) },
	} {
		p, dir := newPlace(t), t.TempDir()
		if err := prepare(filepath.Join(dir, "control.sock")); err != nil {
			t.Fatal(err)
		}
		p.serve("--data-dir", dir, "--no-sync", "--brokers", "1", "--listen", "127.0.0.1:0")
		if s := p.status(); len(s.Brokers) != 1 {
			t.Errorf("%s: %v", name, s)
		}
		code, _, stderr := p.run("serve", "--data-dir", dir, "--listen", "127.0.0.1:0")
		if code != exitUsage || !strings.Contains(stderr, "the data directory is in use") {
			t.Errorf("%s, a second cluster: exit %d, %s", name, code, stderr)
		}
	}
}

func TestReadOnlyDataDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "probe"), 0o700); !errors.Is(err, os.ErrPermission) || wine.Running() {
		t.Skip("this user can write to any directory")
	}
	if said := serveOnce(t, dir, "", func(cluster.Cluster) error { return nil }); !strings.Contains(said, dir+" is read-only") {
		t.Error(said)
	}
}
