package datadir_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/testkit/franz"
	"github.com/minikafka/minikafka/server/cluster"
)

// files are the contents of a directory by name.
type files map[string]string

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, dir string) files {
	t.Helper()
	entries, err := os.ReadDir(dir)
	must(t, err)
	all := files{}
	for _, e := range entries {
		hasNoData := e.Name() == "reserve" || e.Name() == "lock" // Windows has a lock file while the directory is in use
		if e.Type().IsRegular() && !hasNoData {
			data, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if errors.Is(err, os.ErrNotExist) { // A thread of a traced child has finished a rename since the listing.
				return read(t, dir)
			}
			must(t, err)
			all[e.Name()] = string(data)
		}
	}
	return all
}

// write writes the files into dir, and returns dir.
func (f files) write(t testing.TB, dir string) string {
	t.Helper()
	for name, data := range f {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600))
	}
	return dir
}

func (f files) names() []string { return slices.Sorted(maps.Keys(f)) }

func (f files) with(name, data string) files {
	f = maps.Clone(f)
	f[name] = data
	return f
}

func (f files) without(names ...string) files {
	f = maps.Clone(f)
	maps.DeleteFunc(f, func(name, _ string) bool { return slices.Contains(names, name) })
	return f
}

// options are those of the sample cluster.
func options(dir string) cluster.Options {
	o := cluster.NewOptions()
	o.Brokers, o.DataDir, o.WaitTimeout, o.CheckInvariants = 3, dir, time.Minute, true
	o.Configs = map[string]string{
		"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1",
		"offsets.retention.minutes": "2000000000", "transactional.id.expiration.ms": "2000000000",
		"replica.lag.time.max.ms": "30000",
	}
	return o
}

func start(t testing.TB, o cluster.Options) *mini.Cluster {
	t.Helper()
	c, err := mini.New(o)
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	return c
}

// refused checks that the start fails with these words, and changes nothing.
func refused(t *testing.T, o cluster.Options, words ...string) (message string) {
	t.Helper()
	before := read(t, o.DataDir)
	c, err := mini.New(o)
	if err == nil {
		t.Fatal("the cluster has started", c.Close())
	}
	checkRefusal(t, err, before, o.DataDir, words...)
	return err.Error()
}

func checkRefusal(t *testing.T, err error, before files, dir string, words ...string) {
	t.Helper()
	for _, word := range words {
		if !errors.Is(err, cluster.ErrDataDir) || !strings.Contains(err.Error(), word) {
			t.Fatalf("want ErrDataDir with %q: %v", word, err)
		}
	}
	if !maps.Equal(before, read(t, dir)) {
		t.Fatalf("the directory was changed before this refusal: %v", err)
	}
}

func client(t *testing.T, addrs []string, opts ...kgo.Opt) (context.Context, *kgo.Client) {
	t.Helper()
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(addrs...), kgo.MetadataMinAge(10*time.Millisecond))...)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(func() { cancel(); cl.Close() })
	return ctx, cl
}

// sampleValue is the value of a transaction. Some need pages of their own.
func sampleValue(i int) string { return fmt.Sprintf("amount=%d %s", i, strings.Repeat("x", i%5*1100)) }

const sampleTransactions = 12

// fill stores a topic with configs, transactions of which each third is aborted, and an offset.
func fill(t *testing.T, addrs []string, opts ...kgo.Opt) {
	t.Helper()
	ctx, cl := client(t, addrs, append(opts, kgo.TransactionalID("billing"), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	admin := kadm.NewClient(cl)
	_, err := admin.CreateTopic(ctx, 1, 3, map[string]*string{"retention.ms": new("-1"), "unclean.leader.election.enable": new("true")}, "orders")
	must(t, err)
	for i := range sampleTransactions {
		must(t, cl.BeginTransaction())
		must(t, cl.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(sampleValue(i))}).FirstErr())
		franz.AwaitPartitions(t, cl, "orders")
		must(t, cl.EndTransaction(ctx, i%3 != 1))
	}
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 7, -1)
	must(t, admin.CommitAllOffsets(ctx, "readers", offsets))
}

// whole checks that the cluster has all that fill has stored, and each replica all records.
func whole(t *testing.T, c *mini.Cluster, opts ...kgo.Opt) {
	t.Helper()
	must(t, c.WaitHealthy())
	var all, committed []string
	for i := range sampleTransactions {
		if all = append(all, sampleValue(i)); i%3 != 1 {
			committed = append(committed, sampleValue(i))
		}
	}
	if got, err := c.Records("orders"); err != nil || !slices.Equal(cluster.Strings(got), committed) {
		t.Fatalf("the committed records are %.10q, %v", cluster.Strings(got), err)
	}
	for _, n := range c.Brokers() {
		if got, err := n.Records("orders", 0); err != nil || !slices.Equal(cluster.Strings(got), all) {
			t.Fatalf("%v has %.10q, %v", n, cluster.Strings(got), err)
		}
	}
	ctx, cl := client(t, c.Addrs(), opts...)
	admin := kadm.NewClient(cl)
	if offsets, err := admin.FetchOffsets(ctx, "readers"); err != nil || offsets["orders"][0].At != 7 {
		t.Fatalf("the offsets are %v, %v", offsets, err)
	}
	configs, err := admin.DescribeTopicConfigs(ctx, "orders")
	if err != nil || !slices.ContainsFunc(configs[0].Configs, func(c kadm.Config) bool { return c.Key == "retention.ms" && c.MaybeValue() == "-1" }) {
		t.Fatalf("the configs are %v, %v", configs, err)
	}
}

// running returns the files of a running cluster, as the death of its process would leave them.
func running(t testing.TB, c *mini.Cluster) (f files) {
	t.Helper()
	must(t, c.Wait("a moment without writes", func() bool {
		f = read(t, c.DataDir())
		return maps.Equal(f, read(t, c.DataDir()))
	}))
	return f
}

// sample returns a directory before it was filled, and after: killed, and closed.
func sample(t *testing.T, controllers int, more ...func(*testing.T, *mini.Cluster)) (older, killed, closed files) {
	t.Helper()
	o := options(t.TempDir())
	o.Controllers = controllers
	c := start(t, o)
	older = running(t, c)
	fill(t, c.Addrs())
	for _, add := range more {
		add(t, c)
	}
	whole(t, c)
	killed = running(t, c)
	must(t, c.Close())
	return older, killed, read(t, o.DataDir)
}
