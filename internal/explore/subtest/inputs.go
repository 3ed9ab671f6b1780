package subtest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
)

// go test repeats a cached result until a file or a variable changes that the test has read. It sees only what the first
// process reads, so this file passes on what another one has read.

const inputsFlag = "test.testlogfile"

// ListInputs returns the arguments with which a process of [Alone] writes its inputs to a file, if go test caches this test.
func ListInputs(file string) []string {
	if f := flag.Lookup(inputsFlag); f == nil || f.Value.String() == "" {
		return nil
	}
	return []string{"-" + inputsFlag + "=" + file}
}

// AdoptInputs makes the inputs in such a file those of this process.
func AdoptInputs(file string) {
	list, _ := os.ReadFile(file) // There is none unless go test caches this test.
	dir := firstDir
	for line := range strings.SplitSeq(string(list), "\n") {
		action, name, _ := strings.Cut(line, " ")
		switch action {
		case "getenv":
			_ = os.Getenv(name)
		case "chdir":
			dir = name
		case "open", "stat":
			if !filepath.IsAbs(name) {
				name = filepath.Join(dir, name)
			}
			_, _ = os.Stat(name) // A missing file is an input too.
		}
	}
}
