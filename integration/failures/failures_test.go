package failures

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/testkit/golden"
)

var subjects = map[string]func(*testing.T){
	// How many records a paused leader loses depends on how soon it hears of its successor.
	"sarama":               func(t *testing.T) { saramaDefaults(t, "pause") },
	"sarama with a pause":  func(t *testing.T) { saramaDefaults(t) },
	"ignored-error":        ignoredError,
	"kafka-go":             kafkaGoDefaults,
	"duplicate":            duplicate,
	"no-flush":             noFlush,
	"failed-send":          failedSend,
	"stalled-group":        stalledGroup,
	"fatal-after-error":    fatalAfterError,
	"dead-letter":          deadLetter,
	"short-timeout":        shortTimeout,
	"caller-resends":       callerResends,
	"explored stall":       exploredStall,
	"stall without faults": stallWithoutFaults,
	"parallel suite":       parallelSuite,
	"readme":               testOrders, // README.md shows shop_test.go line by line.
}

const subjectEnv = "MINIKAFKA_TEST_SUBJECT"

func TestOrders(t *testing.T) {
	subject := subjects[os.Getenv(subjectEnv)]
	if subject == nil {
		t.Skip("other tests run this one in a process of its own")
	}
	subject(t)
}

// failureOf returns what go test prints for a subject.
func failureOf(t *testing.T, subject string, flags ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], append([]string{"-test.run=TestOrders", "-test.timeout=5m"}, flags...)...)
	cmd.Env = append(os.Environ(), subjectEnv+"="+subject)
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatalf("the test has passed:\n%s", out)
	}
	return string(out)
}

// withoutTimes sets the times to zero.
func withoutTimes(text string) string {
	text = regexp.MustCompile(`\(\d+\.\d\ds\)`).ReplaceAllString(text, "(0.00s)")
	text = regexp.MustCompile(`, in [\d.m]+s\.`).ReplaceAllString(text, ", in 0s.")
	text = regexp.MustCompile(`[ \d]\d\.\d\ds  `).ReplaceAllString(text, " 0.00s  ")
	text = regexp.MustCompile(`[\d.]+s ago`).ReplaceAllString(text, "0.0s ago")
	text = regexp.MustCompile(`(?m) +$`).ReplaceAllString(text, "")
	return regexp.MustCompile(`[ \d]\d\.\d{3}  `).ReplaceAllString(text, " 0.000  ")
}

// withoutFailedRuns hides in which runs sends have failed, because that depends on how long an election takes.
func withoutFailedRuns(text string) string {
	text = regexp.MustCompile(`\d+ had failed sends, \d+`).ReplaceAllString(text, "… had failed sends, …")
	return regexp.MustCompile(`\d+ runs? (that passed, .* An example is) .*"`).ReplaceAllString(text, "… runs $1 …")
}

// inFixedOrder sorts the lines of the subtests and those of the timeline, whose order depends on the scheduler.
func inFixedOrder(text string) string {
	return regexp.MustCompile(`(?m)(^( {8}\S| {4}--- FAIL).*\n)+`).ReplaceAllStringFunc(text, func(lines string) string {
		return strings.Join(slices.Sorted(strings.Lines(lines)), "")
	})
}

func TestTexts(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"sarama", "ignored-error", "kafka-go", "duplicate", "no-flush", "failed-send", "stalled-group",
		"fatal-after-error", "dead-letter", "short-timeout", "caller-resends",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			golden.File{Path: "testdata/" + name + ".txt", Normalize: inFixedOrder}.Check(t, withoutFailedRuns(withoutTimes(failureOf(t, name))))
		})
	}
}

// TestReadmeQuotesTheFailure checks that the README's example prints what the README shows, apart from times and indentation.
func TestReadmeQuotesTheFailure(t *testing.T) {
	t.Parallel()
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	quote := regexp.MustCompile("--- FAIL: TestOrders[^`]+").Find(readme)
	if quote == nil {
		t.Fatal("README.md does not show the output of its example")
	}
	words := func(text string) string { return strings.Join(strings.Fields(withoutTimes(text)), " ") }
	text := failureOf(t, "readme", "-test.run=TestOrders/single") // The README quotes the findings of that workload.
	for part := range strings.SplitSeq(string(quote), "…") {
		if !strings.Contains(words(text), words(part)) {
			t.Errorf("README.md quotes\n%s\nbut the example prints\n%s", part, text)
		}
	}
}

func TestSaramaFitsOnAScreen(t *testing.T) {
	t.Parallel()
	if text := failureOf(t, "sarama with a pause"); strings.Count(text, "\n") > 55 || strings.Count(text, "A safe config") != 1 {
		t.Errorf("want one config in at most 55 lines:\n%s", text)
	}
}

func TestDetailsHaveTheTimeline(t *testing.T) {
	t.Parallel()
	for _, option := range []string{"-test.v", "-test.run=TestOrders/write-refused@orders/0_1"} {
		if text := failureOf(t, "ignored-error", option); strings.Count(text, "seconds  broker 0") != 1 {
			t.Errorf("with %s, want one timeline in:\n%s", option, text)
		}
	}
}

func TestThePageExistsIfItIsNamed(t *testing.T) {
	t.Parallel()
	text := failureOf(t, "no-flush", "-test.artifacts", "-test.outputdir="+t.TempDir())
	if _, err := os.Stat(regexp.MustCompile(`\S+\.html`).FindString(text)); err != nil {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestExploreShowsFailedSendsAndGroups(t *testing.T) {
	t.Parallel()
	const group = `Group "invoicing"`
	text := failureOf(t, "explored stall", "-test.run=TestOrders/crash-before-write@orders/0_3")
	for _, want := range []string{group, `"order-001" to orders failed, and was not stored`, "retry for longer", "Retry.Max"} {
		if !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
	if text := failureOf(t, "stall without faults"); !strings.Contains(text, group) {
		t.Errorf("want %q in:\n%s", group, text)
	}
}
