package mini_test

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// A backup is put back first, and the broker is restarted afterwards.
func TestFileOfARunningBrokerIsReplaced(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not replace an open file")
	}
	t.Parallel()
	c := minikafka.Start(t, minikafka.DataDir(t.TempDir()), minikafka.AcceptLoss(), minikafka.Topic("orders", 1))
	m := meddler{audited: audited{c, t}}
	path := filepath.Join(c.DataDir(), "broker-0.db")
	c.Produce("orders", 0, minikafka.Values("a")...)
	c.Broker(0).Shutdown()
	older, err := os.ReadFile(path)
	m.must(nil, err)
	m.must(nil, os.WriteFile(path+".backup", older, 0o600))
	c.Broker(0).Restart()
	c.Produce("orders", 0, minikafka.Values("b")...)
	m.must(nil, os.Rename(path+".backup", path))
	c.Broker(0).Crash()
	c.Broker(0).Restart()
	c.WaitLeader("orders", 0)
	m.reports("lost b", "removal or replacement of a broker's file")
}

// Clients commit negative offsets to mean the start or the end of a log, and a data directory keeps them.
func TestStoredNegativeOffsetHasNotGoneBack(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for partition, offset := range []int64{-2, 0} {
		c := minikafka.Start(t, minikafka.DataDir(dir), minikafka.Topic("orders", 2), minikafka.Config("offsets.topic.num.partitions", "1"))
		m := meddler{audited: audited{c, t}}
		c.MoveCoordinator("billing", 0)
		m.succeed(0, &kmsg.OffsetCommitRequest{Version: 8, Group: "billing", Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{{
			Topic: "orders", Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Partition: int32(partition), Offset: offset}},
		}}})
		m.finds("")
		c.Close()
	}
}
