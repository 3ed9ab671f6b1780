package reference_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/minikafka/minikafka/integration/reference"
)

// TestEngine runs two examples of the Go API on Apache Kafka; `make test-on-kafka` runs all.
func TestEngine(t *testing.T) {
	reference.Require(t)
	home, err := reference.Fetch(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-v", "-run=^(ExampleNode_Crash|ExampleCluster_Split)$", "github.com/minikafka/minikafka")
	cmd.Env = append(os.Environ(), "MINIKAFKA_ENGINE=kafka", "KAFKA_HOME="+home)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
