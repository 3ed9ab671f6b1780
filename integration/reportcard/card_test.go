package reportcard_test

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/integration/libraries"
	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

var cardFlag = flag.String("card", "", "flags for minikafka report-card, such as --kafka-version 3.9")

// TestReportCard grades clients with the command.
func TestReportCard(t *testing.T) {
	t.Parallel()
	chosen := libraries.Chosen(t)
	command := filepath.Join(t.TempDir(), "minikafka")
	install.Output(t, "go", "build", "-C", "../..", "-o", command, "./cmd/minikafka")
	columns := make([]column, len(chosen))
	if golden.Updating() {
		t.Cleanup(func() { writeDocument(t, columns) })
	}
	golang := ""
	for i, c := range chosen {
		if c.Module != "" && golang == "" {
			golang = libraries.BuildGolang(t)
		}
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			p := c.Program(t, golang)
			args := slices.Concat([]string{"report-card", "--json"}, strings.Fields(*cardFlag), []string{"--"}, p.Command)
			cmd := exec.CommandContext(t.Context(), command, args...)
			cmd.Env = append(os.Environ(), p.Env...)
			cmd.Stderr = t.Output()
			out, err := cmd.Output()
			var card reportcard.Card
			if json.Unmarshal(out, &card) != nil || card.Undecided != "" {
				t.Fatalf("there is no card: %v", err)
			}
			t.Logf("the card took %v:\n%v", card.Took.Round(time.Second), &card)
			columns[i] = column{c, p.Version, card}
			for _, ability := range card.Lacks {
				if ability != c.Lacks {
					t.Errorf("the adapter seems to have no %s", ability)
				}
			}
			if err != nil && !golden.Updating() {
				t.Error(err)
			}
		})
	}
}
