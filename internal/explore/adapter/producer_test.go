package adapter

import (
	"context"
	"os"
	"sync"
	"testing"

	"github.com/minikafka/minikafka/internal/base/notify"
	"github.com/minikafka/minikafka/internal/explore/workload"
)

// askedContext reports each call of Err, which is the last step before a process starts.
type askedContext struct {
	context.Context
	onAsked func()
}

func (c askedContext) Err() error {
	c.onAsked()
	return c.Context.Err()
}

type deafListener struct{ workload.Listener }

func (deafListener) Ended(error) {}

func TestKillEndsAProcessThatIsJustStarting(t *testing.T) {
	t.Parallel()
	starting, opened := make(chan struct{}), make(chan error)
	ctx := askedContext{t.Context(), sync.OnceFunc(func() { close(starting) })}
	p := NewProducer([]string{os.Args[0], "-test.run=^$"}, os.Environ())
	go func() { opened <- p.Open(ctx, deafListener{}) }()

	<-starting
	p.Kill()
	if !p.isOpen() || !notify.Closed(p.instance.Done()) {
		t.Error("Kill has returned before the end of the process")
	}
	if err := <-opened; err != nil {
		t.Fatal(err)
	}
}
