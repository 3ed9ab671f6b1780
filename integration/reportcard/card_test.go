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
	"github.com/minikafka/minikafka/internal/command/reportcard"
	"github.com/minikafka/minikafka/internal/testkit/golden"
)

var cardFlag = flag.String("card", "", "flags for minikafka report-card, such as --kafka-version 3.9")

// TestReportCard grades clients with the command.
func TestReportCard(t *testing.T) {
	t.Parallel()
	chosen := chosenClients(t)
	command := filepath.Join(t.TempDir(), "minikafka")
	install.Output(t, "go", "build", "-C", "../..", "-o", command, "./cmd/minikafka")
	columns := make([]column, len(chosen))
	if golden.Updating() {
		t.Cleanup(func() { writeDocument(t, columns) })
	}
	golang := ""
	for i, c := range chosen {
		if c.module != "" && golang == "" {
			golang = buildGolang(t)
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := c.program(t, golang)
			args := slices.Concat([]string{"report-card", "--json"}, strings.Fields(*cardFlag), []string{"--"}, p.command)
			cmd := exec.CommandContext(t.Context(), command, args...)
			cmd.Env = append(os.Environ(), p.env...)
			cmd.Stderr = t.Output()
			out, err := cmd.Output()
			var card reportcard.Card
			if json.Unmarshal(out, &card) != nil || card.Undecided != "" {
				t.Fatalf("there is no card: %v", err)
			}
			t.Logf("the card took %v:\n%v", card.Took.Round(time.Second), &card)
			columns[i] = column{c, p.version, card}
			for _, ability := range card.Lacks {
				if ability != c.lacks {
					t.Errorf("the adapter seems to have no %s", ability)
				}
			}
			if err != nil && !golden.Updating() {
				t.Error(err)
			}
		})
	}
}
