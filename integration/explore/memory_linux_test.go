package explore_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

// BenchmarkManyLines prints the peak memory of explore with a million lines of --input and of --results, in a run that
// repeats some of them. Its peer has a thousand lines.
func BenchmarkManyLines(b *testing.B) {
	bin := buildCommand(b)
	peakMB := func(lines int) float64 {
		var text []byte
		for i := range lines {
			text = fmt.Appendln(text, i)
		}
		input := filepath.Join(b.TempDir(), "orders.txt")
		if err := os.WriteFile(input, text, 0o600); err != nil {
			b.Fatal(err)
		}
		cmd := exec.CommandContext(b.Context(), filepath.Join(bin, "minikafka"), "explore", "--input=orders=@"+input,
			"--results=cat $MINIKAFKA_RUN_DIR/copies", "--accept=redelivered", "--only=kill-before-write@OffsetCommit#1", "python3", "recipes/archive.py")
		cmd.Env = slices.Concat(os.Environ(), install.Python(b), []string{noBuiltInAddress})
		if out, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v: %s", err, out)
		}
		return float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) * 1024 / 1e6
	}
	for b.Loop() {
		few, many := peakMB(1000), peakMB(1_000_000)
		b.ReportMetric(many, "peak-MB")
		b.ReportMetric(many/few, "times-1000-lines")
	}
}
