package explore_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/explore/report"
)

// recipes returns the commands of the five recipes in docs/EXPLORE.md.
func recipes(t testing.TB) []string {
	return regexp.MustCompile(`(?m)^    minikafka explore (.*\\\n)*.*`).FindAllString(readFile(t, "../../docs/EXPLORE.md"), 5)
}

func readFile(t testing.TB, name string) string {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func directoryWith(t testing.TB, name, text string) string {
	dir := t.TempDir()
	// A version manager must choose the Python for which the packages were installed.
	for name, text := range map[string]string{name: text, ".python-version": readFile(t, "../../.python-version")} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// advised returns the first code in docs/EXPLORE.md that begins with a prefix.
func advised(t testing.TB, prefix string) string {
	_, rest, found := strings.Cut(readFile(t, "../../docs/EXPLORE.md"), "`"+prefix)
	if !found {
		t.Fatalf("the guide does not advise %s", prefix)
	}
	rest, _, _ = strings.Cut(rest, "`")
	return prefix + rest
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

// TestStepsOfTheConsumer corrects the commit of the recipe's consumer, and then takes each way out of its repeated bill.
func TestStepsOfTheConsumer(t *testing.T) {
	t.Parallel()
	bin := buildCommand(t)
	const commit = "        consumer.commit(message=message, asynchronous=False)\n"
	const write = `            bills.write(b"bill for %s\n" % message.value())`
	const writeOnce = "            bills.seek(0)\n            if message.value() not in bills.read().split():\n    " + write
	commitsLast := strings.NewReplacer(commit, "", `"group.id"`, `"enable.auto.commit": False, "group.id"`).Replace(readFile(t, "recipes/billing.py")) + commit
	for name, step := range map[string]struct{ program, flags, want string }{
		"late commit":     {program: commitsLast, want: `(?s)^\[Duplicated: "bill for order-\d".*unique key.*--accept redelivered`},
		"accepted repeat": {program: commitsLast, flags: "--accept=redelivered", want: `^\[\]$`},
		"unique key":      {program: strings.NewReplacer(write, writeOnce, `"ab"`, `"a+b"`).Replace(commitsLast), want: `^\[\]$`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := directoryWith(t, "billing.py", step.program)
			plan := "--runs=2 "
			if *all {
				plan = "--runs=24 "
			}
			r := followIn(t, dir, install.Python(t), bin, recipes(t)[1], plan+step.flags)
			if r.Undecided != "" || !regexp.MustCompile(step.want).MatchString(fmt.Sprint(r.Findings)) {
				t.Errorf("the findings do not match %s", step.want)
			}
		})
	}
}

// TestRecipesForFrameworks follows the recipes for a task queue and a log shipper, and then their advice. They are too slow for each commit.
func TestRecipesForFrameworks(t *testing.T) {
	t.Parallel()
	if !*all {
		t.Skip("make explore-programs runs this")
	}
	bin := buildCommand(t)
	wantLoss := func(t *testing.T, r *report.Report) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(r.Findings), "Lost: ") {
			t.Error("no record was lost")
		}
	}
	wantPass := func(t *testing.T, r *report.Report) {
		t.Helper()
		if r.Undecided != "" || len(r.Findings) > 0 {
			t.Error("the advice has not led to a pass")
		}
	}
	t.Run("task queue", func(t *testing.T) {
		packages := install.Requirements(t, "frameworks/queues.txt")
		wantLoss(t, followIn(t, "frameworks", packages, bin, recipes(t)[3], "--runs=4"))

		const name, acksLate = "celery_billing.py", "app.conf.task_acks_late"
		worker := strings.Replace(readFile(t, "frameworks/"+name), acksLate, "app.conf."+advised(t, "worker_prefetch")+"\n"+acksLate, 1)
		wantPass(t, followIn(t, directoryWith(t, name, worker), packages, bin, recipes(t)[3], "--runs=8 --calls=3 --parallel=4 --accept=redelivered"))
	})
	t.Run("log shipper", func(t *testing.T) {
		install.Need(t, "rsyslogd")
		wantLoss(t, followIn(t, "frameworks", nil, bin, recipes(t)[4], "--runs=4"))

		const name, topic = "rsyslog.conf", `topic="logs"`
		config := strings.Replace(readFile(t, "frameworks/"+name), topic, topic+" "+advised(t, "confParam"), 1)
		wantPass(t, followIn(t, directoryWith(t, name, config), nil, bin, recipes(t)[4], "--runs=10 "+advised(t, "--skip write-")))
	})
}
