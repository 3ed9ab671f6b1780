//go:build unix

package datadir_test

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/minikafka/minikafka/internal/storage/datadir"
)

// Otherwise one start as root, in a container for example, locks the user out of the directory.
func TestShrunkFileKeepsItsOwnerAndMode(t *testing.T) {
	t.Parallel()
	_, _, filled := sample(t, 1, fillBig)
	o := options(filled.write(t, t.TempDir()))
	c := start(t, o)
	deleteBig(t, c)
	must(t, c.Close())

	path := filepath.Join(o.DataDir, datadir.BrokerFile(0))
	_ = os.Chown(path, 1234, 4321) // Only root may do this.
	must(t, os.Chmod(path, 0o660))
	before := access(t, path)
	whole(t, start(t, o))
	checkShrunk(t, o.DataDir)
	if after := access(t, path); after != before {
		t.Errorf("the file has changed from %s to %s", before, after)
	}
}

func TestRestoredFilesKeepTheirOwnerAndMode(t *testing.T) {
	t.Parallel()
	_, _, closed := sample(t, 1)
	brokerFile := datadir.BrokerFile(0)
	for name, dir := range map[string]files{
		controllerFile: closed.misspelled(controllerFile),
		copyFile:       closed.without(copyFile),
		brokerFile:     closed.with(brokerFile, "not a database"),
	} {
		o := options(dir.write(t, t.TempDir()))
		o.AcceptLoss = true
		for file := range dir {
			_ = os.Chown(filepath.Join(o.DataDir, file), 1234, 4321) // Only root may do this.
			must(t, os.Chmod(filepath.Join(o.DataDir, file), 0o660))
		}
		want := access(t, filepath.Join(o.DataDir, controllerFile))
		must(t, start(t, o).Close())
		if got := access(t, filepath.Join(o.DataDir, name)); got != want {
			t.Errorf("%s has %s, want %s", name, got, want)
		}
	}
}

// access returns the mode and the owner of a file.
func access(t *testing.T, path string) string {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%v %d:%d", info.Mode(), stat.Uid, stat.Gid)
}
