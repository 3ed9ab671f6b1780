package datadir_test

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

const bigRecords, bigRecordBytes = 8, 256 << 10

// fillBig stores 2 MiB on each broker.
func fillBig(t *testing.T, c *mini.Cluster) {
	t.Helper()
	must(t, c.CreateTopic(cluster.Topic{Name: "big", Partitions: 1}))
	for range bigRecords {
		_, err := c.Produce("big", 0, cluster.Record{Value: bytes.Repeat([]byte{'b'}, bigRecordBytes)})
		must(t, err)
	}
}

func deleteBig(t *testing.T, c *mini.Cluster) {
	t.Helper()
	must(t, c.DeleteTopic("big"))
}

// checkShrunk fails if a broker's file still has the room of the topic big.
func checkShrunk(t *testing.T, dir string) {
	t.Helper()
	for id := range int32(3) {
		info, err := os.Stat(filepath.Join(dir, datadir.BrokerFile(id)))
		must(t, err)
		if info.Size() > bigRecords*bigRecordBytes/2 {
			t.Errorf("%s has %d bytes", info.Name(), info.Size())
		}
	}
}

func TestDeletedDataGivesItsSpaceBack(t *testing.T) {
	t.Parallel()
	_, _, filled := sample(t, 1, fillBig)
	for name, remove := range map[string]func(*testing.T, *mini.Cluster){
		"a topic": deleteBig,
		"a topic, while a broker is down": func(t *testing.T, c *mini.Cluster) {
			must(t, c.Brokers()[1].Shutdown())
			deleteBig(t, c)
		},
		"records": func(t *testing.T, c *mini.Cluster) {
			var starts kadm.Offsets
			starts.AddOffset("big", 0, bigRecords, -1)
			ctx, cl := client(t, c.Addrs())
			deleted, err := kadm.NewClient(cl).DeleteRecords(ctx, starts)
			must(t, err, deleted.Error())
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(filled.write(t, t.TempDir()))
			c := start(t, o)
			must(t, c.WaitHealthy())
			if records, err := c.Records("big"); err != nil || len(records) != bigRecords {
				t.Fatalf("%d records before the deletion, %v", len(records), err)
			}
			remove(t, c)
			killed := running(t, c)
			must(t, c.Close())
			for _, dir := range []string{o.DataDir, killed.write(t, t.TempDir())} {
				whole(t, start(t, options(dir)))
				checkShrunk(t, dir)
			}
		})
	}
}

// The other controllers may elect a leader that drops this deletion.
func TestADeletionThatOneOfThreeControllersHasErasesNothing(t *testing.T) {
	t.Parallel()
	_, _, filled := sample(t, 3, fillBig)
	o := options(filled.write(t, t.TempDir()))
	o.Controllers = 3
	c := start(t, o)
	deleteBig(t, c)
	active, err := c.Controller()
	must(t, err, c.Close())
	name := datadir.ControllerFile(active.ID())

	dir := filled.with(name, read(t, o.DataDir)[name]).write(t, t.TempDir())
	d, err := datadir.Open(datadir.Options{Path: dir, Controllers: 3, Warn: func(message string) { t.Error(message) }})
	must(t, err)
	defer d.Close()
	must(t, d.Prepare())
	contents, err := log.Inspect(filepath.Join(dir, datadir.BrokerFile(0)))
	must(t, err)
	if d.Image.Topics.Get("big") != nil || !slices.Contains(slices.Collect(maps.Values(contents.Ends)), bigRecords) {
		t.Errorf("the newest metadata has %v, and the logs end at %v", d.Image.Topics.Get("big"), contents.Ends)
	}
}
