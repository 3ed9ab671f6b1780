package mini

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// An empty file that the node takes for its own stands for a bug that loses records in a crash.
func TestOnlyAPowerCutMayLoseRecords(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("an open file cannot be replaced")
	}
	for name, end := range map[string]func(*Node) error{
		"crash": (*Node).Crash, "shutdown": (*Node).Shutdown, "power cut": (*Node).PowerOff,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				o := cluster.NewOptions()
				o.Brokers, o.DataDir, o.CheckInvariants = 1, dir, true
				o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
				c, err := New(o)
				if err != nil {
					t.Fatal(err)
				}
				path, empty := filepath.Join(dir, datadir.BrokerFile(0)), filepath.Join(dir, "empty")
				_, produced := c.Produce("orders", 0, cluster.Record{Value: []byte("x")})
				replaced := errors.Join(os.WriteFile(empty, nil, 0o600), os.Rename(empty, path))
				broker := c.Brokers()[0].(*Node)
				broker.opened, err = os.Stat(path) // Otherwise the loss would be the test's doing.
				if err := errors.Join(produced, replaced, err, end(broker)); err != nil {
					t.Error(err)
				}
				reported := strings.Contains(fmt.Sprint(c.Close()), "orders-0: broker 0 had the offsets 0 to 1")
				if want := name != "power cut"; reported != want {
					t.Errorf("the loss is reported: %v, want %v", reported, want)
				}
			})
		})
	}
}
