package adapter

import (
	_ "embed" // for the module
	"os"
	"path/filepath"
	"regexp"
)

//go:embed sitecustomize.py
var pythonModule []byte

var (
	// uncaughtInPython matches the line with which that module names the exception that has ended a program.
	uncaughtInPython = regexp.MustCompile(`\nminikafka: uncaught (.*)\n`)
	// pythonProgram matches the name of an interpreter or a script.
	pythonProgram = regexp.MustCompile(`^python(3[\d.]*)?(\.exe)?$|\.py$`)
)

// PythonEnv writes a module to an empty directory, and returns the variable that makes Python import it. An adapter then shows
// which exception has ended it, and where its tasks of asyncio hang. Any other program gets no variable, even if it starts
// Python, because a script, a Makefile or a file .env often sets PYTHONPATH only if that has no value yet.
func PythonEnv(program, dir string) ([]string, error) {
	if !pythonProgram.MatchString(filepath.Base(program)) {
		return nil, nil
	}
	variable := "PYTHONPATH=" + dir
	if users := os.Getenv("PYTHONPATH"); users != "" {
		variable += string(os.PathListSeparator) + users
	}
	return []string{variable}, os.WriteFile(filepath.Join(dir, "sitecustomize.py"), pythonModule, 0o600)
}
