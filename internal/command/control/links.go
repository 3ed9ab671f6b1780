package control

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// heal lets all links work again.
func (e *Executor) heal(req Request) (string, any, error) {
	return "all links work", result{Verb: req.Verb}, e.cluster.Heal()
}

// split cuts the links between some nodes and all others.
func (e *Executor) split(req Request) (string, any, error) {
	if len(req.Args) > 1 && strings.Contains(strings.Join(req.Args, ""), ",") {
		return e.splitGroups(req)
	}
	nodes, err := findNodes(e.cluster, req.Args, isActive)
	if err != nil {
		return "", nil, err
	}
	return list(nodes) + " and the other nodes cannot reach each other", result{Verb: req.Verb, Nodes: names(nodes...)}, e.cluster.Split(nodes...)
}

// splitGroups cuts the links between groups of nodes. Nodes in no group keep theirs.
func (e *Executor) splitGroups(req Request) (string, any, error) {
	var all []cluster.Node
	var links [][2]cluster.Node
	for _, arg := range req.Args {
		group, err := findNodes(e.cluster, []string{arg}, isActive)
		if err != nil {
			return "", nil, err
		}
		for _, n := range group {
			if slices.Contains(all, n) {
				return "", nil, badRequest("%v is in two groups: name it once", n)
			}
			for _, other := range all {
				links = append(links, [2]cluster.Node{n, other})
			}
		}
		all = append(all, group...)
	}
	var err error
	c, abrupt := e.cluster, engine.Abrupt(e.cluster)
	for _, l := range links {
		err = cmp.Or(err, c.Cut(l[0], l[1]), abrupt.Cut(l[1], l[0]))
		c = abrupt // Only the first cut waits for what has reached the brokers.
	}
	return "split: " + strings.Join(req.Args, " | "), result{Verb: req.Verb, Nodes: names(all...)}, err
}

// onLink changes the link between the nodes of the first two arguments. do gets the others.
func onLink(do func(c cluster.Cluster, from, to cluster.Node, args []string) (string, error)) action {
	return func(e *Executor, req Request) (string, any, error) {
		nodes, err := findNodes(e.cluster, req.Args[:2], isActive)
		if err != nil || len(nodes) != 2 {
			return "", nil, cmp.Or(err, badRequest("a link has two nodes: name one for each end"))
		}
		text, err := do(e.cluster, nodes[0], nodes[1], req.Args[2:])
		return text, result{Verb: req.Verb, Nodes: names(nodes...)}, err
	}
}

func cut(c cluster.Cluster, from, to cluster.Node, _ []string) (string, error) {
	return fmt.Sprintf("messages from %v no longer reach %v", from, to), c.Cut(from, to)
}

func delay(c cluster.Cluster, from, to cluster.Node, args []string) (string, error) {
	times, err := durations(args)
	if err != nil {
		return "", err
	}
	late := times[0].String()
	if times[1] > 0 {
		late += fmt.Sprint(" to ", times[0]+times[1])
	}
	return fmt.Sprintf("messages from %v to %v are %s late", from, to, late), c.Delay(from, to, times[0], times[1])
}

func lose(c cluster.Cluster, from, to cluster.Node, args []string) (string, error) {
	share, err := strconv.ParseFloat(args[0], 64)
	if err != nil {
		return "", badRequest("%q is not a share from 0 to 1", args[0])
	}
	return fmt.Sprintf("%v %% of the packets from %v to %v are lost", 100*share, from, to), c.Lose(from, to, share)
}

// durations reads up to two times.
func durations(args []string) (times [2]time.Duration, err error) {
	for i, arg := range args {
		times[i], err = time.ParseDuration(arg)
		if err != nil {
			return times, badRequest("%q is not a time such as 50ms or 2s", arg)
		}
	}
	return times, nil
}
