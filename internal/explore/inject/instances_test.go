package inject_test

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/explore/inject"
	"github.com/minikafka/minikafka/internal/explore/watch"
	"github.com/minikafka/minikafka/server/faults"
)

// launcher is a command whose client is out of reach, so a kill closes no connection.
type launcher struct {
	inject.Instances
	inject.Instance
	killed chan struct{}
}

func (l launcher) Replace() (inject.Instance, bool) { return l, true }

func (l launcher) Kill() bool {
	close(l.killed)
	return true
}

func TestKillIsNotStagedIfItsCheckIsCutShort(t *testing.T) {
	t.Parallel()
	c, err := minikafka.New()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	program := launcher{killed: make(chan struct{})}
	accident := inject.OfSteps(inject.Env{Cluster: c, Watch: watch.New(nil), Command: inject.Command{Instances: program}}, (*inject.Steps).Kill)
	go func() {
		<-program.killed
		accident.End()
	}()

	request := &faults.Request{Context: t.Context(), Body: &kmsg.ProduceRequest{}}
	if _, err := accident.Intercept(request, watch.Class{Due: true}, nil); err == nil {
		t.Error("the request was not dropped")
	}
	if err := accident.Await(t.Context()); !errors.Is(err, inject.ErrMissed) {
		t.Errorf("got %v, want a missed step", err)
	}
}
