package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/log"
)

// This file gives the space of deleted data back to the file system, before any node starts.
// After each step a broker's file has all of its live data, so a kill or an error loses nothing.

// smallFile is the size below which a file is left as it is.
const smallFile = 1 << 20

// reserveFile keeps some room for the next start, in case the disk is full by then.
const reserveFile, reserveBytes = "reserve", 1 << 20

// reserve writes the file reserve, unless less than its size would be left for the nodes.
func (d *Dir) reserve() {
	path := d.path(reserveFile)
	err := os.WriteFile(path, make([]byte, 2*reserveBytes), 0o600)
	if err != nil || os.Truncate(path, reserveBytes) != nil {
		_ = os.Remove(path)
	}
}

// shrink shrinks the brokers' files. The disk may be full, so each step runs for all files before
// the next one, which needs more room.
func (d *Dir) shrink() {
	var large []int32
	for _, id := range slices.Sorted(maps.Keys(d.brokers)) {
		if d.brokers[id] == nil || d.harms[id] != nil {
			continue
		}
		_ = os.Remove(d.path(BrokerFile(id) + newSuffix)) // of a start that was killed
		if info, err := os.Stat(d.path(BrokerFile(id))); err == nil && info.Size() >= smallFile {
			large = append(large, id)
		}
	}
	failed := map[int32]error{}
	for attempt := range purgeAttempts {
		for _, id := range large {
			if attempt == 0 || failed[id] != nil {
				failed[id] = d.purge(id, attempt == 0)
			}
		}
	}
	for _, id := range large {
		for _, err := range []error{failed[id], d.release(id)} {
			if err != nil {
				d.options.Warn(fmt.Sprintf("cannot give back all unused space of %s: %v", d.path(BrokerFile(id)), err))
			}
		}
	}
}

// purgeAttempts is for a full disk. The first attempt then frees the pages that are unused already, and the second one
// those that it can erase with that room.
const purgeAttempts = 3

// purge erases the deleted data in a file, which needs room for a few pages. If the disk may be full, it frees the blocks of
// all unused pages, where the system can. unchanged says that the file is as Open has checked it.
func (d *Dir) purge(broker int32, unchanged bool) error {
	// The last entries of one controller may never be committed, so all must agree.
	assigned := func(id log.PartitionID) bool {
		return slices.ContainsFunc(d.images, func(m *election.Image) bool {
			p := m.Partition(id)
			return p != nil && slices.Contains(p.Replicas, broker)
		})
	}
	d.step("erasing deleted data in", broker)
	name := BrokerFile(broker)
	commits := d.Commits(name, func(error) {})
	commits.Checked = unchanged
	err := log.Purge(d.path(name), commits, assigned)
	if err == nil && boltfile.HasRoom(d.path(name)) {
		return nil // Holes are slow, and a copy may replace the file anyway.
	}
	return cmp.Or(err, boltfile.PunchHoles(d.path(name), 0))
}

// largeHoleBytes is the size from which a hole is worth its milliseconds on a disk with room.
const largeHoleBytes = 1 << 20

// release gives back the unused space of a purged file: with a compact copy, or else with holes.
func (d *Dir) release(broker int32) error {
	path := d.path(BrokerFile(broker))
	if err := d.compact(broker); err != nil {
		return errors.Join(err, boltfile.PunchHoles(path, 0)) // A quota can be used up on a disk with room.
	}
	return boltfile.PunchHoles(path, largeHoleBytes)
}

// compact replaces a file with a copy that has no unused pages, if these are a quarter of it. That needs
// room for the live data.
func (d *Dir) compact(broker int32) error {
	path := d.path(BrokerFile(broker))
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() { // a link must keep pointing to its disk
		return err
	}
	used, unused, err := boltfile.Usage(path)
	if err != nil || 3*unused < used {
		return err
	}
	d.step("shrinking", broker)
	fresh := path + newSuffix
	defer os.Remove(fresh)
	if err := boltfile.Compact(path, fresh); err != nil {
		return err
	}
	if c, err := log.Inspect(fresh); c == nil {
		return errors.Join(errors.New("its copy is damaged"), err)
	}
	inheritAccess(fresh, path)
	defer d.sync()
	return os.Rename(fresh, path)
}
