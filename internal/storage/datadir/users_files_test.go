package datadir_test

import "testing"

func TestNewClusterReplacesNoFileOfTheUser(t *testing.T) {
	t.Parallel()
	for _, name := range []string{
		"commits", "reserve", "last-start.json", "last-start.json.new", "cluster.json.new",
		"broker-1.db.new", "controller-0.db.new", "controller-0.copy.db.new",
	} {
		refused(t, options(files{name: "my own"}.write(t, t.TempDir())), name, "move it away")
	}
}

func TestLeftoversDoNotBlockANewCluster(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	must(t, start(t, o).Close())
	for _, left := range []files{
		{"commits": "", "cluster.json.new": "{"}, // of a first start that was killed
		{"commits": read(t, o.DataDir)["commits"], "last-start.json": read(t, o.DataDir)["last-start.json"]},
	} {
		start(t, options(left.write(t, t.TempDir())))
	}
}
