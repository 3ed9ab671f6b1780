package datadir_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/minikafka/minikafka/server/cluster"
)

const controllerFile, copyFile = "controller-0.db", "controller-0.copy.db"

// advice collects what a cluster tells its user.
type advice struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func listen(o *cluster.Options) *advice {
	a := &advice{}
	o.Advice = slog.New(slog.NewTextHandler(a, nil))
	return a
}

func (a *advice) Write(p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.text.Write(p)
}

func (a *advice) String() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.text.String()
}

// misspelled damages the files of controllers.
func (f files) misspelled(names ...string) files {
	for _, name := range names {
		f = f.with(name, strings.ReplaceAll(f[name], "orders", "orderz"))
	}
	return f
}

func TestTheOnlyControllerHasASecondCopy(t *testing.T) {
	t.Parallel()
	older, killed, closed := sample(t, 1)
	for name, c := range map[string]struct {
		dir      files
		restored bool
	}{
		"damaged":              {closed.misspelled(controllerFile), true},
		"damaged after a kill": {killed.misspelled(controllerFile), true},
		"missing":              {closed.without(controllerFile), true},
		"older":                {closed.with(controllerFile, older[controllerFile]), true},
		"damaged copy":         {closed.misspelled(copyFile), false},
		"missing copy":         {closed.without(copyFile), false},
		"older copy":           {closed.with(copyFile, older[copyFile]), false},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(c.dir.write(t, t.TempDir()))
			said := listen(&o)
			first := start(t, o)
			whole(t, first)
			must(t, first.CreateTopic(cluster.Topic{Name: "later", Partitions: 1}), first.Close())
			if strings.Contains(said.String(), "starts from its second copy") != c.restored {
				t.Errorf("the cluster says: %s", said)
			}
			left := read(t, o.DataDir)
			if c.restored && left[controllerFile+".damaged"] != c.dir[controllerFile] {
				t.Error("the bad file is not kept")
			}

			// The copy is current again.
			left.misspelled(controllerFile).write(t, o.DataDir)
			_, err := start(t, o).Records("later")
			must(t, err)
		})
	}

	for name, c := range map[string]struct {
		dir   files
		words string
	}{
		"both damaged":       {closed.misspelled(controllerFile, copyFile), "wrong checksum"},
		"no copy":            {closed.misspelled(controllerFile).without(copyFile), "wrong checksum"},
		"only an older copy": {closed.misspelled(controllerFile).with(copyFile, older[copyFile]), copyFile + " is an older copy"},
		"both older":         {closed.with(controllerFile, older[controllerFile]).with(copyFile, older[copyFile]), "is an older copy"},
		"older, no commits":  {closed.with(controllerFile, older[controllerFile]).without("commits"), "is older than " + copyFile},
		"only an older copy, no commits": {
			closed.without(controllerFile, "commits").with(copyFile, older[copyFile]), "does not fit",
		},
	} {
		t.Run(name, func(t *testing.T) { refused(t, options(c.dir.write(t, t.TempDir())), c.words) })
	}
}

func TestARestartedControllerUsesItsSecondCopy(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1}}
	c := start(t, o)
	controller := c.Controllers()[0]
	must(t, controller.Crash(), os.WriteFile(filepath.Join(o.DataDir, controllerFile), []byte("damaged"), 0o600))
	must(t, controller.Restart())
	must(t, c.DeleteTopic("orders")) // it still knows the topic
}

func TestAClusterRunsWithoutASecondCopy(t *testing.T) {
	t.Parallel()
	_, _, good := sample(t, 1)
	o := options(good.without(copyFile).write(t, t.TempDir()))
	must(t, os.Mkdir(filepath.Join(o.DataDir, copyFile+".new"), 0o700)) // so the copy cannot be written
	said := listen(&o)
	whole(t, start(t, o))
	if _, err := os.Stat(filepath.Join(o.DataDir, copyFile)); err == nil || !strings.Contains(said.String(), "no second copy") {
		t.Errorf("%v; the cluster says: %s", err, said)
	}
}
