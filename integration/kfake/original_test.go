package kfake

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "github.com/twmb/franz-go/pkg/kfake" // which the suite imports
)

func TestSuiteOnOriginal(t *testing.T) {
	t.Parallel()
	suite, err := os.ReadFile("../../server/kfake/suite_test.go")
	if err != nil {
		t.Fatal(err)
	}
	changed := bytes.Replace(suite, []byte(`"github.com/minikafka/minikafka/server/kfake"`), []byte(`"github.com/twmb/franz-go/pkg/kfake"`), 1)
	if bytes.Equal(suite, changed) {
		t.Fatal("the suite does not import server/kfake")
	}
	path := filepath.Join(t.TempDir(), "suite_test.go")
	if err := os.WriteFile(path, changed, 0o644); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-timeout=2m", path).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
