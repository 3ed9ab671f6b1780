package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/storage/boltfile"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file decides what a start loses if files of brokers are damaged, older copies or missing, and repairs them.

// harm is what is wrong with a broker's file that exists.
type harm struct {
	err     error
	salvage *log.Salvage // nil for an older copy, which needs no repair
	keep    []log.Remnant
}

// holding returns what a broker has of a partition.
type holding func(broker int32, id log.PartitionID, p *election.Partition) log.Remnant

// holding returns what is left of a partition in the file that Open has found for a broker.
func (d *Dir) holding(broker int32, id log.PartitionID, p *election.Partition) (r log.Remnant) {
	h, c := d.harms[broker], d.brokers[broker]
	switch {
	case h != nil && h.salvage != nil:
		r = h.salvage.Survey(id, uint64(p.LeaderEpoch)+1)
		if h.salvage.Commit < d.commits.get(BrokerFile(broker)) {
			r.Whole, r.Exact = false, false
		}
	case c != nil:
		r.Progress, r.End = c.Logs[id], c.Ends[id]
		r.Whole, r.Exact = h == nil, h == nil
	}
	return r
}

// outcome is what becomes of the partitions that have a replica in a bad file.
type outcome struct {
	copied int      // partitions that another broker has in full
	lost   []string // the others, each with what it loses
	keep   map[int32][]log.Remnant
}

// foresee works out an outcome. sources are the replicas that had all committed records of a partition.
func foresee(m *election.Image, has holding, sources func(*election.Partition) []int32) outcome {
	o := outcome{keep: map[int32][]log.Remnant{}}
	for _, name := range m.Topics.Names() {
		for i, p := range m.Topics.Get(name).Partitions {
			replicas := map[int32]log.Remnant{}
			for _, broker := range p.Replicas {
				replicas[broker] = has(broker, log.PartitionID{Topic: m.Topics.Get(name).ID, Partition: int32(i)}, p)
			}
			o.add(fmt.Sprintf("%s/%d", name, i), replicas, sources(p))
		}
	}
	return o
}

// add decides about one partition. A replica that is not exact is kept only if no other can replace it.
func (o *outcome) add(name string, replicas map[int32]log.Remnant, sources []int32) {
	sources = withoutEmptied(sources, replicas)
	exactSource := slices.ContainsFunc(sources, func(broker int32) bool { return replicas[broker].Exact })
	wholeSource := slices.ContainsFunc(sources, func(broker int32) bool { return replicas[broker].Whole })
	longest := slices.MaxFunc(slices.Sorted(maps.Keys(replicas)), func(a, b int32) int {
		return cmp.Or(replicas[a].Compare(replicas[b].Progress), rank(replicas[a])-rank(replicas[b]))
	})
	incomplete := false
	for broker, r := range replicas {
		// The replica has all records, and no source knows better where the log starts.
		isGoodEnough := r.Whole && !exactSource
		// No source has all records, so the longest remnant loses the fewest.
		isLastResort := !wholeSource && broker == longest
		if r.Exact || isGoodEnough || isLastResort {
			o.keep[broker] = append(o.keep[broker], r)
		}
		hasBetterSource := !r.Exact && exactSource
		incomplete = incomplete || !r.Whole || hasBetterSource
	}
	switch left := replicas[longest]; {
	case !incomplete:
	case wholeSource:
		o.copied++
	case left.End > left.LogStart && !left.MayLackStart:
		o.lost = append(o.lost, fmt.Sprintf("%s from offset %d", name, left.End))
	default:
		o.lost = append(o.lost, name)
	}
}

// withoutEmptied leaves out the sources that have no log, if another one has records. A repair that was interrupted
// may have replaced their files, and not yet the one that keeps the partition.
func withoutEmptied(sources []int32, replicas map[int32]log.Remnant) []int32 {
	if !slices.ContainsFunc(sources, func(broker int32) bool { return replicas[broker].End > replicas[broker].LogStart }) {
		return sources
	}
	return slices.DeleteFunc(slices.Clone(sources), func(broker int32) bool { return replicas[broker].Index == 0 })
}

func rank(r log.Remnant) int {
	if r.Whole {
		return 1
	}
	return 0
}

// maxNamed limits the partitions in a message.
const maxNamed = 100

func (o outcome) String() string {
	text := "no records are lost"
	if len(o.lost) > 0 {
		text = "it loses any records of " + strings.Join(o.lost[:min(len(o.lost), maxNamed)], ", ")
	}
	if len(o.lost) > maxNamed {
		text += fmt.Sprintf(" and %d more partitions", len(o.lost)-maxNamed)
	}
	if o.copied > 0 {
		text += fmt.Sprintf("; partitions that are copied from other brokers: %d", o.copied)
	}
	return text
}

// checkLosses refuses bad files unless the loss is accepted. A missing file is no reason if nothing is lost.
func (d *Dir) checkLosses() error {
	var problems []string
	for _, id := range slices.Sorted(maps.Keys(d.brokers)) {
		if h := d.harms[id]; h != nil {
			problems = append(problems, h.err.Error())
		} else if d.brokers[id] == nil {
			problems = append(problems, d.damaged(BrokerFile(id), "is missing or empty").Error())
		}
	}
	if len(problems) == 0 {
		return nil
	}
	o := foresee(d.Image, d.holding, func(p *election.Partition) []int32 { return slices.Concat(p.ISR, p.ELR) })
	if len(d.harms) == 0 && len(o.lost) == 0 {
		return nil
	}
	repair, newer := "keeps what the files have", false
	for id, h := range d.harms {
		if h.salvage != nil {
			h.keep = o.keep[id]
			repair = "keeps what can be read, and each damaged file as NAME" + damagedSuffix
			newer = newer || errors.Is(h.err, log.ErrFormat)
		}
	}
	problem := strings.Join(problems, "; ")
	if d.options.AcceptLoss {
		d.Repair = fmt.Sprintf("%s. This start %s: %v", problem, repair, o)
		return nil
	}
	advice := fmt.Sprintf("or %s, which %s: %v", acceptLoss, repair, o)
	if newer {
		advice += useNewer
	}
	return refuse(errors.New(problem), advice)
}

const damagedSuffix, newSuffix = ".damaged", ".new"

// repair replaces the damaged files with what they keep. It writes all new files before it replaces any: one may keep
// a partition that another drops.
func (d *Dir) repair() error {
	var names []string
	for id, h := range d.harms {
		if h.salvage == nil {
			continue
		}
		names = append(names, BrokerFile(id))
		defer os.Remove(d.path(BrokerFile(id) + newSuffix))
		if err := d.rewrite(id, h); err != nil {
			return fmt.Errorf("%w: the repair of %s has failed, and the file is as it was: %w", cluster.ErrDataDir, d.path(BrokerFile(id)), err)
		}
	}
	for _, name := range names {
		inheritAccess(d.path(name+newSuffix), d.path(name))
		if _, err := d.setAside(name); err != nil {
			return err
		}
		if err := os.Rename(d.path(name+newSuffix), d.path(name)); err != nil {
			return err
		}
		d.sync()
	}
	return nil
}

// rewrite writes and checks the file that replaces a damaged one.
func (d *Dir) rewrite(id int32, h *harm) error {
	fresh := d.path(BrokerFile(id) + newSuffix)
	_ = os.Remove(fresh) // of a repair that was interrupted
	// Its commits are numbered after those of the damaged file. Close syncs them.
	commits := &boltfile.Commits{After: d.commits.get(BrokerFile(id)), Done: func(uint64, error) {}}
	db, err := log.Open(fresh, log.Options{Commits: commits})
	if err != nil {
		return err
	}
	for _, r := range h.keep {
		err = cmp.Or(err, h.salvage.Copy(r, db))
	}
	if err := errors.Join(err, db.Close(), h.salvage.Close()); err != nil {
		return err
	}
	d.brokers[id], err = log.Inspect(fresh)
	return err
}

// setAside gives a damaged file a second name, which no earlier one has.
func (d *Dir) setAside(name string) (aside string, err error) {
	aside = d.path(name + damagedSuffix)
	for n := 2; exists(aside); n++ {
		aside = d.path(fmt.Sprint(name, damagedSuffix, "-", n))
	}
	if os.Link(d.path(name), aside) == nil {
		return aside, nil
	}
	return aside, os.Rename(d.path(name), aside) // the file system has no links
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
