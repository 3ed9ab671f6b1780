package install

import (
	_ "embed" // for the files below
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// The current releases of the clients. `make outdated` lists newer ones.
var (
	// requirements are the Python clients, with all that they need.
	//go:embed requirements.txt
	requirements string
	//go:embed package.json
	packages string
)

// OldPython runs what has no build for today's Python: Bytewax, and old releases of clients.
const OldPython = "python3.11"

// PreviousPython runs the lists of frameworks that have kstreams or Pathway. The releases of aiokafka and pyarrow that those
// two need have no build for today's Python.
const PreviousPython = "python3.14"

// Python installs the Python clients, and returns the environment of programs that use them.
func Python(t TB) []string {
	t.Helper()
	return []string{"PYTHONPATH=" + pip(t, "python3", requirements), "PYTHONDONTWRITEBYTECODE=1", "PYTHONUNBUFFERED=1"}
}

// pip installs a list of packages for an interpreter, and returns their folder.
func pip(t TB, python, packages string, flags ...string) string {
	t.Helper()
	Need(t, "python3", python)
	if exec.CommandContext(t.Context(), "python3", "-m", "pip", "--version").Run() != nil {
		Unavailable(t, "python3 has no pip")
	}
	// Packages with compiled parts are for one version of Python.
	version := Output(t, python, "-c", "import sys; print('%d.%d' % sys.version_info[:2])")
	return Folder(t, "python"+version+"-"+checksum(packages), func(dir string) {
		list := filepath.Join(t.TempDir(), "requirements.txt")
		write(t, list, packages)
		Output(t, append([]string{
			"python3", "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-deps", "--python-version", version,
			"--only-binary", ":all:", "--target", dir, "--requirement", list,
		}, flags...)...)
	})
}

// Requirements installs the Python packages that a file lists, and returns the environment of programs that use them.
func Requirements(t TB, list string) []string {
	t.Helper()
	return RequirementsFor(t, "python3", list)
}

// RequirementsFor is [Requirements] for another interpreter, such as [OldPython].
func RequirementsFor(t TB, python, list string) []string {
	t.Helper()
	text, err := os.ReadFile(list)
	if err != nil {
		t.Fatalf("%v", err)
	}
	packages := pip(t, python, string(text), "--no-compile")
	// Few of their modules are used. The first program compiles those for the next ones.
	compiled := "PYTHONPYCACHEPREFIX=" + filepath.Join(packages, ".compiled")
	return []string{"PYTHONPATH=" + packages, compiled, "PYTHONDONTWRITEBYTECODE=", "PYTHONUNBUFFERED=1"}
}

// Node installs the clients for Node.js, and returns the environment of programs that use them. Old releases, such as
// kafkajs@2.2.3, replace current ones.
func Node(t TB, old ...string) []string {
	t.Helper()
	Need(t, "node", "npm")
	dir := Folder(t, "node-"+checksum(packages+strings.Join(old, " ")), func(dir string) {
		write(t, filepath.Join(dir, "package.json"), packages)
		Output(t, append([]string{"npm", "install", "--prefix", dir, "--no-audit", "--no-fund", "--ignore-scripts"}, old...)...)
	})
	return []string{"NODE_PATH=" + filepath.Join(dir, "node_modules")}
}

func checksum(text string) string {
	return strconv.FormatUint(uint64(crc32.ChecksumIEEE([]byte(text))), 16)
}

// GoRelease returns a flag with which the go command uses another release of a library, such as
// "github.com/IBM/sarama@v1.47.0". It writes to dir.
func GoRelease(t TB, dir, release string) string {
	t.Helper()
	module := filepath.Dir(strings.TrimSpace(Output(t, "go", "env", "GOMOD")))
	Output(t, "cp", filepath.Join(module, "go.mod"), filepath.Join(module, "go.sum"), dir)
	modfile := "-modfile=" + filepath.Join(dir, "go.mod")
	Output(t, "go", "get", modfile, release)
	return modfile
}
