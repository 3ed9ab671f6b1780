package shapes

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing" //nolint:depguard // The tests of two modules share this package.

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// cellEnv names the combination that a child process explores.
const cellEnv = "MINIKAFKA_TEST_CELL"

// Matrix is the combinations of shapes and mistakes for one library.
type Matrix struct {
	Library Library
	// IsFranzGo is set if the library knows all [Settings].
	IsFranzGo bool
	// Duplicates is set if it has no idempotence.
	Duplicates bool
	// KeepsEpoch is set if it keeps its producer epoch after a refused record, as franz-go 1.19 does. The audit then trusts
	// the sequence numbers, so a wrong order is only a gap if the calls of Sent come late.
	KeepsEpoch bool
	// Sample names the only combinations that run, such as "plain,acks-1". Without any, all run.
	// It has no effect if -run chooses combinations.
	Sample []string
}

// Test explores each combination in a child process, which runs the calling test again.
func (m Matrix) Test(t *testing.T) {
	child := os.Getenv(cellEnv)
	pattern := "^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$"
	isSampled := len(m.Sample) > 0 && !seed.NamesSubtests()
	var started []string
	for _, shape := range m.shapes() {
		for _, mistake := range mistakes {
			cell := shape.name + "," + mistake.name
			switch {
			case cell == child:
				m.explore(t, shape, mistake)
			case child != "" || !m.has(shape, mistake):
			case isSampled && !slices.Contains(m.Sample, cell):
			default:
				started = append(started, cell)
				t.Run(cell, func(t *testing.T) {
					t.Parallel()
					cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.timeout=10m", "-test.run="+pattern)
					cmd.Env = append(os.Environ(), cellEnv+"="+cell)
					out, err := cmd.CombinedOutput()
					if wrong := shape.judge(mistake, string(out), err == nil); wrong != "" {
						t.Errorf("%s:\n%s", wrong, out)
					}
				})
			}
		}
	}
	if child == "" && len(started) < len(m.Sample) {
		t.Errorf("the sample names %q, but only %q exist", m.Sample, started)
	}
}

// shapes returns all shapes, with what they cannot test for this library.
func (m Matrix) shapes() []shape {
	all := slices.Clone(shapes)
	for i, s := range all {
		if m.KeepsEpoch && s.reportsLate {
			all[i].untestable = append(slices.Clip(s.untestable), "retry-reorders")
		}
	}
	return all
}

func (m Matrix) has(shape shape, mistake mistake) bool {
	needsFranzGo := shape.needsFranzGo || mistake.cancelsLast
	return (m.IsFranzGo || !needsFranzGo) && !slices.Contains(shape.impossible, mistake.name)
}

func (m Matrix) explore(t *testing.T, shape shape, mistake mistake) {
	x := minikafka.ExploreOptions{Strict: true, VirtualTime: true}
	cannotBeIdempotent := m.Duplicates || mistake.settings.AcksOne
	if cannotBeIdempotent && !mistake.settings.NoIdempotence {
		x.Accept = []string{"duplicated"}
	}
	test := func(t *testing.T, c *minikafka.Cluster) { shape.test(newShop(t, c, m.Library, mistake, "orders")) }
	minikafka.Explore(t, test, minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

// gap matches the beginning of a line about a gap.
const gap = `\S+: Not tested: `

func (s shape) judgeCorrectCode(output string) string {
	switch {
	case s.gap == "" && output != "PASS\n":
		return "correct code must pass in silence"
	case s.gap != "" && !regexp.MustCompile("^"+gap+s.gap+"\nPASS\n$").MatchString(output):
		return "correct code must pass with only the gap " + s.gap
	}
	return ""
}

var titleOfFinding = regexp.MustCompile(`(?m)^ +\w+\.go:\d+: (\w+): `)

// judgeExactly asks of a failure that it has only the kind of its mistake, and names the cure.
func (m mistake) judgeExactly(output string) string {
	for _, title := range titleOfFinding.FindAllStringSubmatch(output, -1) {
		if title[1] != m.kind {
			return "the test also fails with " + title[1]
		}
	}
	findings, _, _ := strings.Cut(output, "A safe config") // The config would name every setting.
	if !regexp.MustCompile("(?s)" + m.cure).MatchString(findings) {
		return "the advice lacks " + m.cure
	}
	return ""
}

// judge says what is wrong with the result of an exploration, or returns "".
func (s shape) judge(m mistake, output string, passed bool) string {
	has := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(output) }
	if s.findsItsTopic && m.name == "unclean" {
		m.kind = "Unsafe"
	}
	switch {
	case m.kind == "":
		return s.judgeCorrectCode(output)
	case !passed && !has(m.kind):
		return "the test fails, but not with " + m.kind
	case !passed && s.isExact:
		return m.judgeExactly(output)
	case passed && m.cancelsLast && has(gap+".*"+m.kind): // Code may cancel a send on purpose.
	case passed && !slices.Contains(s.untestable, m.name):
		return "the mistake passes"
	case passed && !has(gap+".* orders, because"):
		return "the mistake passes without a gap"
	}
	return ""
}
