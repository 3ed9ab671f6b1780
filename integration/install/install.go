// Package install installs client libraries of other languages for tests, in fixed versions. They go into the user's
// cache folder, under minikafka-integration. A test is skipped if its language is not installed, or fails if CI=true.
package install

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// TB is the part of testing.TB that this package uses.
type TB interface {
	Helper()
	Context() context.Context
	TempDir() string
	Logf(format string, args ...any)
	Skip(args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// Need skips the test if a command is missing.
func Need(t TB, commands ...string) {
	t.Helper()
	var missing []string
	for _, name := range commands {
		if _, err := exec.LookPath(name); err != nil {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		Unavailable(t, "not on the PATH: "+strings.Join(missing, ", "))
	}
}

// Unavailable skips the test, or fails it if CI=true.
func Unavailable(t TB, why string) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatal(why)
	}
	t.Skip(why)
}

// folderLocks has a mutex for each name of a folder, so that parallel tests do not all install the same.
var folderLocks sync.Map

// Folder returns a folder of the cache, which fill fills the first time. Several processes may call it at once: a folder
// gets its name when it is complete.
func Folder(t TB, name string, fill func(dir string)) string {
	t.Helper()
	lock, _ := folderLocks.LoadOrStore(name, &sync.Mutex{})
	lock.(*sync.Mutex).Lock()
	defer lock.(*sync.Mutex).Unlock()
	base, err := os.UserCacheDir()
	if err != nil {
		Unavailable(t, "no cache folder: "+err.Error())
	}
	base = filepath.Join(base, "minikafka-integration")
	dir := filepath.Join(base, name)
	if isDir(dir) {
		return dir
	}
	if err := os.MkdirAll(base, 0o755); err != nil {
		t.Fatal(err)
	}
	filling, err := os.MkdirTemp(base, "filling-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(filling)
	t.Logf("installing %s", name)
	fill(filling)
	if err := os.Rename(filling, dir); err != nil && !isDir(dir) {
		t.Fatal(err)
	}
	return dir
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func write(t TB, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// Output runs a command to its end, and returns what it printed.
func Output(t TB, command ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).Output()
	if err != nil {
		var exit *exec.ExitError
		if errors.As(err, &exit) {
			out = append(out, exit.Stderr...)
		}
		t.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return string(bytes.TrimSpace(out))
}
