package control

import (
	"fmt"
	"strconv"
	"time"
)

// heal lets all links work again.
func (e *Executor) heal(req Request) (string, any, error) {
	return "all links work", result{Verb: req.Verb}, e.cluster.Heal()
}

// split cuts the links between some nodes and all others.
func (e *Executor) split(req Request) (string, any, error) {
	nodes, err := findNodes(e.cluster, req.Args, isActive)
	if err != nil {
		return "", nil, err
	}
	return list(nodes) + " and the other nodes cannot reach each other", result{Verb: req.Verb, Nodes: names(nodes...)}, e.cluster.Split(nodes...)
}

// onLink executes the commands for a link.
func (e *Executor) onLink(req Request) (string, any, error) {
	nodes, err := findNodes(e.cluster, req.Args[:2], isActive)
	if err != nil {
		return "", nil, err
	}
	from, to := nodes[0], nodes[1]
	var text string
	switch req.Verb {
	case "cut":
		err = e.cluster.Cut(from, to)
		text = fmt.Sprintf("messages from %v no longer reach %v", from, to)
	case "delay":
		var times [2]time.Duration
		if times, err = durations(req.Args[2:]); err != nil {
			return "", nil, err
		}
		err = e.cluster.Delay(from, to, times[0], times[1])
		text = fmt.Sprintf("messages from %v to %v are %v to %v late", from, to, times[0], times[0]+times[1])
	case "lose":
		share, parsed := strconv.ParseFloat(req.Args[2], 64)
		if parsed != nil {
			return "", nil, badRequest("%q is not a share from 0 to 1", req.Args[2])
		}
		err = e.cluster.Lose(from, to, share)
		text = fmt.Sprintf("%v %% of the packets from %v to %v are lost", 100*share, from, to)
	}
	return text, result{Verb: req.Verb, Nodes: names(nodes...)}, err
}

// durations reads up to two times.
func durations(args []string) (times [2]time.Duration, err error) {
	for i, arg := range args {
		if times[i], err = time.ParseDuration(arg); err != nil {
			return times, badRequest("%q is not a time such as 50ms or 2s", arg)
		}
	}
	return times, nil
}
