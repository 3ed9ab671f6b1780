package datadir_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/cluster"
)

// TestCloseLogsNoErrors closes a cluster while writes wait in a paused broker.
func TestCloseLogsNoErrors(t *testing.T) {
	t.Parallel()
	for _, dir := range []string{"", "", "", t.TempDir()} {
		var logged strings.Builder
		o := options(dir)
		o.Logger = slog.New(slog.NewTextHandler(&logged, &slog.HandlerOptions{Level: slog.LevelError}))
		o.Topics = []cluster.Topic{{Name: "orders", Partitions: 30}}
		c := start(t, o)
		for p := range int32(30) {
			_, err := c.Produce("orders", p, cluster.Values("a")...)
			must(t, err)
		}
		must(t, c.Brokers()[0].Crash(), c.Brokers()[1].Pause(), c.Close())
		if logged.Len() > 0 {
			t.Error(&logged)
		}
	}
}
