package adapter

import (
	_ "embed" // for the module
	"os"
	"path/filepath"
	"regexp"
)

//go:embed sitecustomize.py
var pythonModule []byte

// uncaughtInPython matches the line with which that module names the exception that has ended a program.
var uncaughtInPython = regexp.MustCompile(`\nminikafka: uncaught (.*)\n`)

// PythonEnv writes a module to an empty directory, and returns the variable that makes Python import it. An adapter then shows
// which exception has ended it, and where its tasks of asyncio hang. Other languages ignore the variable.
func PythonEnv(dir string) (string, error) {
	variable := "PYTHONPATH=" + dir
	if users := os.Getenv("PYTHONPATH"); users != "" {
		variable += string(os.PathListSeparator) + users
	}
	return variable, os.WriteFile(filepath.Join(dir, "sitecustomize.py"), pythonModule, 0o600)
}
