package control

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/testkit/wine"
	"github.com/minikafka/minikafka/server/cluster"
)

const patience = time.Minute

func TestControlReplacesADeadSocket(t *testing.T) {
	t.Parallel()
	if wine.Running() {
		t.Skip("Wine has no Unix sockets")
	}
	env := testEnv(t)
	path := filepath.Join(env("XDG_RUNTIME_DIR"), "c.sock")
	dead, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	dead.SetUnlinkOnClose(false)
	dead.Close()
	// A process that another test is just starting has the socket, too, until
	// it runs its program.
	for until := time.Now().Add(patience); alive(path); runtime.Gosched() {
		if time.Now().After(until) {
			t.Fatalf("waited %v for nobody to have the socket", patience)
		}
	}
	c, err := Listen(env, path, "")
	if err != nil {
		t.Fatalf("over the socket of a killed process: %v", err)
	}
	defer c.Close()
	if link(path, c.links[0]+"-of-the-killed.sock") == "" {
		t.Fatal("no link can be made")
	}
	if found, err := Find(env, ""); found != path {
		t.Errorf("found %q, %v", found, err)
	}
}

// testEnv is an environment with a place of its own.
func testEnv(t *testing.T) Environment {
	t.Helper()
	dir, err := os.MkdirTemp("", "mk") // short: socket paths are
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return func(name string) string {
		if name == "XDG_RUNTIME_DIR" {
			return dir
		}
		return ""
	}
}

func TestFileInPlaceOfASocketLeadsToIt(t *testing.T) {
	t.Parallel()
	env := testEnv(t)
	c, err := Listen(env, "", "")
	must(t, err)
	defer c.Close()
	dataDir := t.TempDir()
	file := linkWithFile(c.Path, filepath.Join(dataDir, "control.sock"))
	if found, err := Find(env, file); found != c.Path {
		t.Errorf("found %q, %v", found, err)
	}
	if _, err := Listen(env, "", dataDir); !errors.Is(err, cluster.ErrInUse) {
		t.Errorf("a second cluster in the directory: %v", err)
	}
}

// In a container, often only the data directory can be written.
func TestListensWithoutATemporaryDirectory(t *testing.T) {
	t.Parallel()
	if wine.Running() {
		t.Skip("Wine has no Unix sockets")
	}
	writable := testEnv(t)("XDG_RUNTIME_DIR")
	unusable := filepath.Join(writable, "file") // Permissions would not stop root.
	must(t, os.WriteFile(unusable, nil, 0o600))
	env := func(name string) string { return map[string]string{"TMPDIR": unusable}[name] }
	for _, place := range []struct{ socket, dataDir string }{{socket: filepath.Join(writable, "c.sock")}, {dataDir: writable}} {
		c, err := Listen(env, place.socket, place.dataDir)
		must(t, err)
		if !alive(c.Path) {
			t.Errorf("nobody listens on %s", c.Path)
		}
		c.Close()
	}
	if _, err := Listen(env, "", ""); err == nil || !strings.Contains(err.Error(), "--control") {
		t.Errorf("without any place for the socket: got %v, want an error that names --control", err)
	}
}
