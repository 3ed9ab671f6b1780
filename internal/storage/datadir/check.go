package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// Repairs for users who have no good copy of a file.
const (
	acceptLoss = "start once with --accept-loss (AcceptLoss in Go)"
	removeFile = "or remove it: the next start copies it from the other nodes"
	useNewer   = "; but if a newer minikafka has written the file, use that version"
	restoreAll = "or restore the whole directory from a backup, or delete the directory to start with an empty cluster"
)

// refuse adds the repairs to an error that names a file.
func refuse(err error, repair string) error {
	switch {
	case errors.Is(err, log.ErrInUse):
		return fmt.Errorf("%w: %w", cluster.ErrInUse, err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: %w: run minikafka as the file's owner", cluster.ErrDataDir, err)
	case errors.Is(err, log.ErrFormat):
		repair += useNewer
	}
	return fmt.Errorf("%w: %w. Nothing was changed. Put the good file back, %s", cluster.ErrDataDir, err, repair)
}

func (d *Dir) damaged(name, format string, args ...any) error {
	return fmt.Errorf("%s %s", d.path(name), fmt.Sprintf(format, args...))
}

// nodes returns the ids of the brokers or controllers that have a file.
func (d *Dir) nodes(file func(int32) string) (ids []int32) {
	entries, _ := os.ReadDir(d.options.Path) // the other checks report why this fails
	for _, e := range entries {
		var id int32
		_, rest, _ := strings.Cut(e.Name(), "-")
		if _, _ = fmt.Sscanf(rest, "%d", &id); e.Name() == file(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// checkOrigin refuses a file of another cluster.
func (d *Dir) checkOrigin(name, clusterID string) error {
	if clusterID != "" && d.ClusterID != "" && clusterID != d.ClusterID {
		return d.damaged(name, "belongs to cluster %q, but %s to cluster %q", clusterID, identityFile, d.ClusterID)
	}
	return nil
}

// checkAge refuses a file whose last commit is older than the last one of its node.
func (d *Dir) checkAge(name string, commit, last uint64) error {
	if commit < last {
		return d.damaged(name, "is an older copy: it lacks the last %d commits", last-commit)
	}
	return nil
}

// broker checks a broker's file by itself. The contents are nil if the file is missing or damaged. harmed is what
// AcceptLoss gets over: damage, or an older copy.
func (d *Dir) broker(id int32) (c *log.Contents, harmed, refusal error) {
	name := BrokerFile(id)
	c, err := log.Inspect(d.path(name))
	if errors.Is(err, log.ErrInUse) || errors.Is(err, fs.ErrPermission) {
		return nil, nil, refuse(err, "")
	}
	if err != nil || c == nil {
		return nil, err, nil
	}
	err = d.checkOrigin(name, c.Values["cluster.id"])
	if owner := c.Values["broker.id"]; owner != "" && owner != fmt.Sprint(id) {
		err = d.damaged(name, "belongs to broker %q", owner)
	}
	if err != nil {
		return nil, nil, refuse(err, removeFile+", or says what they lack")
	}
	return c, d.checkAge(name, c.Commit, d.commits.get(name)), nil
}

// Members returns the brokers of the stored cluster: those that are registered or have replicas.
func (d *Dir) Members() []int32 {
	ids := slices.Collect(maps.Keys(d.Image.Brokers))
	for t := range d.Image.Topics.All() {
		for _, p := range t.Partitions {
			ids = append(ids, p.Replicas...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// ReadMembers returns the brokers in the options of a directory's last start, and its [Dir.Members]. It reads only the
// metadata, and writes nothing.
func ReadMembers(o Options) (last, members []int32, err error) {
	o.Warn = func(string) {} // Open warns.
	d := &Dir{Image: &election.Image{}, options: o}
	d.commits = readCommits(d.path(commitsFile))
	if err := d.checkIdentity(); err != nil {
		return nil, nil, err
	}
	if err := d.checkControllers(); err != nil {
		return nil, nil, err
	}
	return d.Brokers, d.Members(), nil
}

func (d *Dir) checkBrokers() (err error) {
	ids := slices.Sorted(slices.Values(append(d.Members(), d.nodes(BrokerFile)...)))
	for _, id := range slices.Compact(ids) {
		d.step("checking", id)
		var harmed error
		if d.brokers[id], harmed, err = d.broker(id); err != nil {
			return err
		}
		if harmed != nil {
			d.harms[id] = &harm{err: harmed}
		}
		if harmed != nil && d.brokers[id] == nil {
			if d.harms[id].salvage, err = log.OpenSalvage(d.path(BrokerFile(id))); err != nil {
				return refuse(err, restoreAll)
			}
		}
		if c := d.brokers[id]; c != nil && !d.explains(id, c) {
			return refuse(d.damaged(d.newest, "is damaged or an older copy: it does not fit the logs in %s", BrokerFile(id)), restoreAll)
		}
	}
	return d.checkLosses()
}

// explains reports whether the metadata can have led to a broker's logs. The broker would delete
// those that are not assigned to it.
func (d *Dir) explains(broker int32, c *log.Contents) bool {
	for id, progress := range c.Logs {
		p := d.Image.Partition(id)
		assigned := p != nil && slices.Contains(p.Replicas, broker)
		if (!assigned && !d.removals) || (assigned && progress.Term > uint64(p.LeaderEpoch)+1) {
			return false
		}
	}
	return true
}

// largeFile is the size from which on a check would slow down the restart of a broker.
const largeFile = 16 << 20

// unchanged reports whether a file is large, and still as its broker has left it.
func (d *Dir) unchanged(name string) bool {
	d.leftMu.Lock()
	left, known := d.left[name]
	d.leftMu.Unlock()
	now, err := os.Stat(d.path(name))
	return known && err == nil && now.Size() >= largeFile && now.ModTime().Equal(left)
}

// BrokerEnded notes that a broker has closed its file.
func (d *Dir) BrokerEnded(id int32) {
	info, err := os.Stat(d.path(BrokerFile(id)))
	if err != nil {
		return
	}
	d.leftMu.Lock()
	defer d.leftMu.Unlock()
	d.left[BrokerFile(id)] = info.ModTime()
}

// CheckBroker checks the file of a broker that restarts in a running cluster with the metadata m.
func (d *Dir) CheckBroker(id int32, m *election.Image) error {
	if d.unchanged(BrokerFile(id)) {
		return nil
	}
	const restart = "or restart the whole cluster"
	switch c, harmed, err := d.broker(id); {
	case err != nil:
		return err
	case c != nil && (harmed == nil || d.options.AcceptLoss):
		return nil
	case harmed != nil:
		return refuse(harmed, restart+", which says what a repair would lose")
	}
	missing := d.damaged(BrokerFile(id), "is missing or empty")
	if m == nil {
		return refuse(missing, restart)
	}
	others := func(broker int32, _ log.PartitionID, _ *election.Partition) log.Remnant {
		return log.Remnant{Whole: broker != id, Exact: broker != id}
	}
	if o := foresee(m, others, func(p *election.Partition) []int32 { return p.ISR }); len(o.lost) > 0 && !d.options.AcceptLoss {
		return refuse(missing, restart+" with --accept-loss (AcceptLoss in Go): no other broker is known to have all records of "+o.lost[0])
	}
	return nil
}
