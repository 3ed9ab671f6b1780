package kfake

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	_ "github.com/twmb/franz-go/pkg/kfake" // which the suite imports
)

const ours, original = "github.com/minikafka/minikafka/server/kfake", "github.com/twmb/franz-go/pkg/kfake"

func TestSuiteOnOriginal(t *testing.T) {
	t.Parallel()
	dir, args := t.TempDir(), []string{"test", "-timeout=2m"}
	for _, name := range []string{"suite_test.go", "suite_state_test.go"} {
		suite, err := os.ReadFile("../../server/kfake/" + name)
		if err != nil {
			t.Fatal(err)
		}
		changed := bytes.Replace(suite, []byte(`"`+ours+`"`), []byte(`"`+original+`"`), 1)
		if bytes.Equal(suite, changed) {
			t.Fatal(name, "does not import server/kfake")
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, changed, 0o644); err != nil {
			t.Fatal(err)
		}
		args = append(args, path)
	}
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
