package libraries

import (
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/minikafka/minikafka/integration/install"
	"github.com/minikafka/minikafka/internal/audit/advice"
)

// These paths lead to the programs from the directory of any suite.
const (
	sources       = "../libraries/programs"
	golangSources = sources + "/golang"
)

// Program is how a client is started. Its arguments are produce, transact or consume, and the addresses of the brokers.
type Program struct {
	Version string
	Command []string
	Env     []string
	Stderr  io.Writer // gets a copy, unless it is nil
}

// Program installs the client. The clients in Go are in the binary golang.
func (c Client) Program(t install.TB, golang string) Program {
	if c.Module == "" {
		return c.Install(t)
	}
	version := install.Output(t, "go", "list", "-C", golangSources, "-m", "-f", "{{.Version}}", c.Module)
	return Program{Version: strings.TrimPrefix(version, "v"), Command: []string{golang, c.Name}}
}

// BuildGolang builds the program with all clients in Go.
func BuildGolang(t install.TB) string {
	t.Helper()
	install.Need(t, "gcc") // for librdkafka
	binary := filepath.Join(t.TempDir(), "golang")
	install.Output(t, "go", "build", "-C", golangSources, "-o", binary, ".")
	return binary
}

func java(version string) func(t install.TB) Program {
	return func(t install.TB) Program {
		return Program{Version: version, Command: install.Java(t, filepath.Join(sources, "Client.java"), "org.apache.kafka:kafka-clients:"+version)}
	}
}

func python(pkg, source string) func(t install.TB) Program {
	return func(t install.TB) Program {
		return script(t, install.Python(t), filepath.Join(sources, source),
			"python3", "-c", "import importlib.metadata; print(importlib.metadata.version('"+pkg+"'))")
	}
}

func node(pkg, source string) func(t install.TB) Program {
	return func(t install.TB) Program {
		return script(t, install.Node(t), filepath.Join(sources, source), "node", "-p", "require(process.env.NODE_PATH + '/"+pkg+"/package.json').version")
	}
}

// script is a program that is run as it is. A command prints the version of its client.
func script(t install.TB, env []string, source string, version ...string) Program {
	t.Helper()
	command := append(append([]string{"env"}, env...), version...)
	return Program{Version: install.Output(t, command...), Command: []string{version[0], source}, Env: env}
}

// Release installs a release of the library. current is the program with the current one.
func (c Client) Release(t install.TB, current Program, version string) Program {
	p := Program{Version: version, Command: current.Command}
	switch c.Name {
	case "Java":
		return java(version)(t)
	case "kafkajs", "platformatic":
		p.Env = install.Node(t, advice.Libraries[c.Name].Safe.Library+"@"+version)
	case "confluent-kafka", "kafka-python", "aiokafka":
		p.Command = append([]string{install.OldPython}, current.Command[1:]...)
		p.Env = pythonRelease(t, c.Name, version)
	default:
		p.Command = []string{golangRelease(t, c.Module, version), c.Name}
	}
	return p
}

// golangRelease builds the program in Go with a release of one module.
func golangRelease(t install.TB, module, version string) string {
	dir := t.TempDir()
	modfile := "-modfile=" + filepath.Join(dir, "go.mod")
	binary := filepath.Join(dir, "golang")
	install.Output(t, "cp", golangSources+"/go.mod", golangSources+"/go.sum", dir)
	install.Output(t, "go", "mod", "edit", "-C", golangSources, modfile, "-replace="+module+"="+module+"@v"+version)
	install.Output(t, "go", "build", "-C", golangSources, modfile, "-mod=mod", "-o", binary, ".")
	return binary
}

// pythonRelease returns the environment for a release of a package in [install.OldPython].
func pythonRelease(t install.TB, pkg, version string) []string {
	requirements := []string{pkg + "==" + version}
	if pkg == "aiokafka" {
		requirements = append(requirements, "async-timeout==5.0.1", "packaging==26.4", "typing_extensions==4.16.0", "kafka-python==2.0.2")
	}
	list := filepath.Join(t.TempDir(), "requirements.txt")
	if err := os.WriteFile(list, []byte(strings.Join(requirements, "\n")), 0o644); err != nil {
		t.Fatal(err)
	}
	return install.RequirementsFor(t, install.OldPython, list)
}
