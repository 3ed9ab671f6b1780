package consumers

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/integration/install"
)

var (
	tries = flag.Int("tries", 1, "explore each consumer so many times")
	whole = flag.Bool("whole", false, "also try the accidents other than redelivery")
)

// The values of group.protocol.
const (
	classic     = "classic"
	newProtocol = "consumer"
)

const shopEnv = "MINIKAFKA_TEST_SHOP"

// shop is a user's consumer with its test, which gets it in shopEnv.
type shop struct {
	Library    string   `json:"library"`
	Protocol   string   `json:"protocol"`
	Idempotent bool     `json:"idempotent"`
	Skip       []string `json:"skip"`
}

// program returns the command that runs the test of a shop, and what it adds to the environment.
type program func(shop) (command, env []string)

var libraries = []struct {
	name      string
	protocols []string
	// install gets the path of the command minikafka.
	install func(t *testing.T, binary string) program
}{
	{"franz-go", []string{classic, newProtocol}, inGo},
	{"sarama", []string{classic}, inGo},
	{"kafka-go", []string{classic}, inGo},
	{"confluent-kafka", []string{classic, newProtocol}, inPython},
	{"kafkajs", []string{classic}, inNode},
	{"java", []string{classic, newProtocol}, inJava},
}

func TestRedelivery(t *testing.T) {
	skip := []string{}
	if !*whole {
		skip = strings.Fields("crash-before-write crash-before-replication crash-before-answer no-leader leader-moves too-few-replicas pause unclean-election")
	}
	binary := filepath.Join(t.TempDir(), "minikafka")
	install.Output(t, "go", "build", "-C", "../..", "-o", binary, "./cmd/minikafka")
	for _, library := range libraries {
		t.Run(library.name, func(t *testing.T) {
			t.Parallel()
			run := library.install(t, binary)
			for _, protocol := range library.protocols {
				for try := range *tries {
					for name, idempotent := range map[string]bool{"faulty": false, "correct": true} {
						t.Run(fmt.Sprintf("%s/%s/%d", protocol, name, try+1), func(t *testing.T) {
							t.Parallel()
							shop{library.name, protocol, idempotent, skip}.check(t, run)
						})
					}
				}
			}
		})
	}
}

var (
	wrongTotal = regexp.MustCompile(`the total is [3-9]00`)
	finding    = regexp.MustCompile(`(?s)got records again.*make it idempotent`)
)

// check fails unless the shop's test has the right verdict.
func (s shop) check(t *testing.T, run program) {
	described, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	command, env := run(s)
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = slices.Concat(os.Environ(), env, []string{shopEnv + "=" + string(described)})
	out, err := cmd.CombinedOutput()
	switch {
	case s.Idempotent && (err != nil || strings.Contains(string(out), "Not tested")):
		t.Errorf("want a pass without a gap, got %v:\n%s", err, out)
	case !s.Idempotent && (err == nil || !wrongTotal.Match(out) || !finding.Match(out)):
		t.Errorf("want a wrong total because of a repeat, got %v:\n%s", err, out)
	}
}

func inGo(*testing.T, string) program {
	return func(shop) (command, env []string) {
		return []string{os.Args[0], "-test.run=^TestBooks$", "-test.v", "-test.timeout=20m"}, nil
	}
}

func inPython(t *testing.T, binary string) program {
	env := install.Python(t)
	dir := assemble(t, binary, "python/minikafka", "minikafka", ".")
	return func(shop) ([]string, []string) { return []string{"python3", filepath.Join(dir, "books.py")}, env }
}

func inNode(t *testing.T, binary string) program {
	env := install.Node(t)
	platform := install.Output(t, "node", "--print", "`${process.platform}-${process.arch}`")
	dir := assemble(t, binary, "node", "node_modules/minikafka", "bin/"+platform)
	return func(shop) ([]string, []string) {
		return []string{"node", "--test-reporter=spec", filepath.Join(dir, "books.js")}, env
	}
}

func inJava(t *testing.T, binary string) program {
	dir := assemble(t, binary, "java/src/main/java/io/github/minikafka", "io/github/minikafka", runtime.GOOS+"-"+runtime.GOARCH)
	java := install.Java(t, filepath.Join(dir, "Books.java"), "org.apache.kafka:kafka-clients:4.4.0", "org.junit.jupiter:junit-jupiter-api:6.1.3")
	java[slices.Index(java, "-cp")+1] += string(os.PathListSeparator) + dir // The command is a resource.
	return func(s shop) ([]string, []string) {
		return slices.Concat(java, []string{strconv.FormatBool(s.Idempotent), s.Protocol}, s.Skip), nil
	}
}

// assemble returns a directory with the programs. It has a package of sdk at some path, and the command in a directory of that package.
func assemble(t *testing.T, binary, source, path, binaryDir string) (dir string) {
	dir = t.TempDir()
	err := errors.Join(
		os.CopyFS(dir, os.DirFS("programs")),
		os.CopyFS(filepath.Join(dir, path), os.DirFS(filepath.Join("../../sdk", source))),
		os.MkdirAll(filepath.Join(dir, path, binaryDir), 0o755),
		os.Link(binary, filepath.Join(dir, path, binaryDir, "minikafka")),
	)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
