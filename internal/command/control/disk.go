package control

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// disk sets the faults of a broker's disk.
func (e *Executor) disk(req Request) (string, any, error) {
	want := isActive
	if len(req.Args) == 1 {
		want = isAny // the broker with the bad disk may not lead any more
	}
	nodes, err := findNodes(e.cluster, req.Args[:1], want)
	if err != nil {
		return "", nil, err
	}
	var d cluster.Disk
	for _, arg := range req.Args[1:] {
		if err := setDisk(&d, arg); err != nil {
			return "", nil, err
		}
	}
	for _, n := range nodes {
		if err := n.Disk(d); err != nil {
			return "", nil, err
		}
	}
	return "the disk of " + list(nodes) + ": " + cmp.Or(d.String(), "works"), result{Verb: req.Verb, Nodes: names(nodes...)}, nil
}

// setDisk reads FAULT=VALUE.
func setDisk(d *cluster.Disk, arg string) error {
	name, value, _ := strings.Cut(arg, "=")
	times := map[string]*time.Duration{"slow-writes": &d.SlowWrites, "slow-syncs": &d.SlowSyncs, "slow-reads": &d.SlowReads}
	counts := map[string]*int{"fail-write": &d.FailWrite, "fail-sync": &d.FailSync, "fail-read": &d.FailRead}
	var err error
	switch {
	case times[name] != nil:
		*times[name], err = time.ParseDuration(value)
	case counts[name] != nil:
		*counts[name], err = strconv.Atoi(value)
	case name == "full-after":
		d.FullAfter, err = strconv.ParseInt(value, 10, 64)
	default:
		return badRequest("unknown disk fault %q: see minikafka help disk", arg)
	}
	if err != nil {
		return badRequest("%q: %q is not a value for %s", arg, value, name)
	}
	return nil
}
