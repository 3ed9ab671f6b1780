//go:build unix

package supervisor

import (
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/base/process"
	"github.com/minikafka/minikafka/internal/explore/inject"
)

func TestProgramThatHasExitedIsNotReplaced(t *testing.T) {
	t.Parallel()
	in := &instances{ctx: t.Context(), command: &Command{Args: []string{"sh", "-c", "sleep 600 &"}}, output: &process.Tail{}}
	if err := in.start(); err != nil {
		t.Fatal(err)
	}
	defer in.latest().Kill()
	if !inject.Until(t.Context(), time.Minute, in.latest().Exited) {
		t.Fatal("timed out waiting for the shell to exit")
	}
	if _, running := in.Replace(); running || in.wasReplaced(in.latest()) {
		t.Error("the program counts as running, because its child is")
	}
}
