package mini_test

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/cluster"
)

// warningLog collects the warnings of a cluster.
type warningLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (w *warningLog) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(p)
}

// warningsOf returns the warnings of a cluster that is started, used and closed.
func warningsOf(t *testing.T, o cluster.Options, use func(*mini.Cluster)) string {
	t.Helper()
	var warnings warningLog
	o.Logger = slog.New(slog.NewTextHandler(&warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	c, err := mini.New(o)
	if err != nil {
		t.Fatal(err)
	}
	use(c)
	if err := c.Close(); err != nil {
		t.Error(err)
	}
	return warnings.text.String()
}

func TestClientThatHangsUpCausesNoWarning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		warnings := warningsOf(t, cluster.NewOptions(), func(c *mini.Cluster) {
			if err := c.Controllers()[0].Pause(); err != nil {
				t.Error(err)
			}
			ctx, hangUp := context.WithCancel(t.Context())
			time.AfterFunc(time.Millisecond, hangUp)
			_, _ = c.Ask(ctx, 0, &kmsg.FindCoordinatorRequest{CoordinatorKey: "readers"})
		})
		if strings.Contains(warnings, "was not created") {
			t.Error(warnings)
		}
	})
}

// exhaustedNetwork has listeners that are out of file descriptors.
type exhaustedNetwork struct{ *network.Pipes }

type exhaustedListener struct{ net.Listener }

func (n exhaustedNetwork) Listen(address string) (net.Listener, error) {
	l, err := n.Pipes.Listen(address)
	return exhaustedListener{l}, err
}

func (exhaustedListener) Accept() (net.Conn, error) { return nil, syscall.EMFILE }

func TestOneWarningOfTooManyFiles(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		o := cluster.NewOptions()
		o.Brokers = 3
		o.Network = exhaustedNetwork{network.NewPipes()}
		warnings := warningsOf(t, o, func(*mini.Cluster) { time.Sleep(7 * time.Second) })
		if strings.Count(warnings, "cannot accept") != 1 || !strings.Contains(warnings, "ulimit -n") {
			t.Error(warnings)
		}
	})
}
