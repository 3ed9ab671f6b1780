package control

import (
	"cmp"
	"fmt"

	"github.com/minikafka/minikafka/internal/accident"
)

// onPartition does something with the partition of the first argument.
func onPartition(do func(e *Executor, req Request, topic string, partition int32) (string, any, error)) action {
	return func(e *Executor, req Request) (string, any, error) {
		topic, partition, err := ParsePartition(req.Args[0])
		if err != nil {
			return "", nil, err
		}
		return do(e, req, topic, partition)
	}
}

// elect elects a partition's leader.
func (e *Executor) elect(req Request, topic string, partition int32) (string, any, error) {
	leader, err := e.cluster.Elect(topic, partition, req.Unclean)
	if state, _ := e.cluster.Partition(topic, partition); err != nil && !req.Unclean && state.Leader < 0 {
		err = fmt.Errorf("%w (to let a replica that is not in sync lead, ask for an unclean election, "+
			"or set unclean.leader.election.enable=true for the topic)", err)
	}
	if err != nil {
		return "", nil, err
	}
	return leads(req, leader.ID())
}

// leads says which broker leads a partition.
func leads(req Request, id int32) (string, any, error) {
	return fmt.Sprintf("broker %d leads %s", id, req.Args[0]), result{Verb: req.Verb, Leader: &id}, nil
}

// hold stops the followers of a partition from copying.
func (e *Executor) hold(req Request, topic string, partition int32) (string, any, error) {
	name := req.Args[0]
	e.mu.Lock()
	defer e.mu.Unlock()
	e.forgetDeletedHold(name, topic, partition)
	if e.holds[name] == nil {
		release, err := e.cluster.HoldReplication(topic, partition)
		if err != nil {
			return "", nil, err
		}
		e.holds[name] = release
	}
	return "the followers of " + name + " have stopped copying", result{Verb: req.Verb}, nil
}

// forgetDeletedHold ends the hold of a deleted topic whose name another topic has now. The caller holds e.mu.
func (e *Executor) forgetDeletedHold(name, topic string, partition int32) {
	if state, err := e.cluster.Partition(topic, partition); err == nil && !state.Held && e.holds[name] != nil {
		e.holds[name]()
		delete(e.holds, name)
	}
}

// release ends a hold.
func (e *Executor) release(req Request, topic string, partition int32) (string, any, error) {
	name := req.Args[0]
	e.mu.Lock()
	defer e.mu.Unlock()
	e.forgetDeletedHold(name, topic, partition)
	free := e.holds[name]
	if free == nil {
		return "", nil, fmt.Errorf("%s is not held", name)
	}
	free()
	delete(e.holds, name)
	return "the followers of " + name + " copy again", result{Verb: req.Verb}, nil
}

// move moves a leader or a coordinator.
func (e *Executor) move(req Request) (string, any, error) {
	target, err := parseRole(req.Args[0])
	id, wrong := ParseID(req.Args[1])
	err = cmp.Or(err, wrong)
	if err != nil {
		return "", nil, err
	}
	if err := accident.Move(e.cluster, target, id); err != nil {
		return "", nil, err
	}
	return leads(req, id)
}
