// Package quiet checks that brokers have no complaint about correct clients.
package quiet

import (
	"io"
	"log/slog"
	"strings"
	"sync"

	"github.com/minikafka/minikafka"
)

// TB is the part of testing.TB that this package needs.
type TB interface {
	Cleanup(func())
	Errorf(format string, args ...any)
	Output() io.Writer
}

// Brokers returns an option that fails the test if a broker explains a refusal, or says that a client is stuck.
func Brokers(t TB) minikafka.Option {
	w := &warnings{}
	t.Cleanup(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.text.Len() > 0 {
			t.Errorf("the brokers have warned of correct clients:\n%s", w.text.String())
		}
	})
	return func(o *minikafka.Options) {
		o.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
		o.Advice = slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
}

type warnings struct {
	mu   sync.Mutex // guards text
	text strings.Builder
}

func (w *warnings) Write(line []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(line)
}

// RollingRestart shuts down and restarts one broker after another. It calls work while each is down.
func RollingRestart(c *minikafka.Cluster, work func()) {
	for _, n := range c.Brokers() {
		n.Shutdown()
		work()
		n.Restart()
		c.WaitHealthy()
	}
}
