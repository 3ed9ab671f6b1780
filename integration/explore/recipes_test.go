package explore_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// recipes returns the commands of the five recipes in docs/EXPLORE.md.
func recipes(t testing.TB) []string {
	text, err := os.ReadFile("../../docs/EXPLORE.md")
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(`(?m)^    minikafka explore (.*\\\n)*.*`).FindAllString(string(text), 5)
}

// follow runs a recipe for a program in the directory recipes, with further flags.
func follow(t testing.TB, bin, recipe, flags string) *report.Report {
	t.Helper()
	install.Need(t, "curl")
	return followIn(t, "recipes", install.Python(t), bin, recipe, flags)
}

// followIn runs a recipe in a directory, with further variables and flags.
func followIn(t testing.TB, dir string, env []string, bin, recipe, flags string) (r *report.Report) {
	t.Helper()
	line := "exec" + strings.Replace(recipe, " explore ", " explore --json --with-parent "+flags+" ", 1)
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Dir = dir
	cmd.Env = slices.Concat(os.Environ(), env, []string{noBuiltInAddress, "PATH=" + bin + ":" + os.Getenv("PATH")})
	cmd.Stderr = t.Output()
	if out, err := cmd.Output(); json.Unmarshal(out, &r) != nil {
		t.Fatalf("%v: %s", err, out)
	}
	logReport(t, r)
	return r
}

func TestRecipes(t *testing.T) {
	t.Parallel()
	bin := buildCommand(t)
	for i, want := range []string{
		`Lost: "c".*acks=all`,
		`Lost: "bill for order-3".*Commit an offset only when`,
		`Lost: "/orders/order-\d".*, though the service accepted the call`,
	} {
		t.Run([]string{"script", "consumer", "service"}[i], func(t *testing.T) {
			t.Parallel()
			if r := follow(t, bin, recipes(t)[i], "--runs=4"); !regexp.MustCompile("(?s)" + want).MatchString(fmt.Sprint(r.Findings)) {
				t.Errorf("no finding matches %s", want)
			}
		})
	}
}

// TestRecipesForFrameworks follows the recipes for a task queue and a log shipper, which are too slow for each commit.
func TestRecipesForFrameworks(t *testing.T) {
	t.Parallel()
	if !*all {
		t.Skip("make explore runs this")
	}
	bin := buildCommand(t)
	wantLoss := func(t *testing.T, r *report.Report) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(r.Findings), "Lost: ") {
			t.Error("no record was lost")
		}
	}
	t.Run("task queue", func(t *testing.T) {
		packages := install.Requirements(t, "frameworks/queues.txt")
		wantLoss(t, followIn(t, "frameworks", packages, bin, recipes(t)[3], "--runs=4"))
	})
	t.Run("log shipper", func(t *testing.T) {
		install.Need(t, "rsyslogd")
		wantLoss(t, followIn(t, "frameworks", nil, bin, recipes(t)[4], "--runs=4"))
	})
}
