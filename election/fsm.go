package election

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// fsm is the controller's state machine: it turns the entries of the controller's
// log into images. raft calls it from a single goroutine. It does no I/O.
type fsm struct {
	rules  ConfigRules
	logger *slog.Logger

	state atomic.Pointer[state]
	// changed signals a new image, and the beginning and end of a reign.
	changed   notify.Notifier
	proposals proposals
}

// state is the newest image with the part of the metadata that brokers do not see.
type state struct {
	image          *Image
	controllerOnly controllerOnly
}

func newFSM(rules ConfigRules, logger *slog.Logger) *fsm {
	f := &fsm{rules: rules, logger: logger}
	f.state.Store(&state{emptyImage(), controllerOnly{NoRemovals: true}})
	return f
}

func emptyImage() *Image {
	return &Image{
		Brokers:        map[int32]*Broker{},
		ClusterConfigs: map[string]string{}, BrokerConfigs: map[int32]map[string]string{},
		NamedConfigs: map[NamedResource]map[string]string{},
		Features:     map[string]int16{},
	}
}

func (f *fsm) image() *Image { return f.state.Load().image }

func (f *fsm) publish(m *Image, h controllerOnly) {
	f.state.Store(&state{m, h})
	f.changed.Signal()
}

// Apply applies one entry; raft calls ApplyBatch instead.
func (f *fsm) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies entries, publishes one image for all of them, and then returns
// the results to their proposers.
func (f *fsm) ApplyBatch(entries []*raft.Log) []any {
	var commands []loggedCommand
	for _, l := range entries {
		if l.Type != raft.LogCommand {
			continue
		}
		proposal, cmd, err := decode(l.Data)
		if err != nil {
			f.logger.Error("skipping an entry of the controller's log", "index", l.Index, "error", err)
			continue
		}
		commands = append(commands, loggedCommand{cmd, l.Term, l.Index, proposal})
	}
	f.applyCommands(commands)
	return make([]any, len(entries))
}

// loggedCommand is a decoded entry.
type loggedCommand struct {
	Command
	term, index, proposal uint64
}

// applyCommands is [fsm.ApplyBatch] for entries that are decoded.
func (f *fsm) applyCommands(commands []loggedCommand) {
	last := f.state.Load()
	e := newEdit(last.image, last.controllerOnly, f.rules)
	var results []result
	for _, cmd := range commands {
		// A command must see its own place in the log, which becomes the epoch of a broker that it registers.
		termBefore, indexBefore := e.Term, e.Index
		e.Term, e.Index = cmd.term, cmd.index
		// The batch shares one edit, so the flag is cleared to learn whether this command changes anything.
		changedBefore := e.changed
		e.changed = false
		answer, err := cmd.apply(e)
		e.NoRemovals = e.NoRemovals && !removes(cmd.Command)
		if !e.changed {
			// An image has the place of its last change. Otherwise that would depend on how each controller batches the entries.
			e.Term, e.Index = termBefore, indexBefore
		}
		e.changed = e.changed || changedBefore
		results = append(results, result{cmd.proposal, answer, err})
	}
	if e.changed {
		m := e.Image
		f.publish(&m, e.controllerOnly)
	} else {
		// Brokers need no new image, but what only controllers know may have changed, such as the next producer id.
		f.state.Store(&state{last.image, e.controllerOnly})
	}
	// The results come last, so that a proposer finds its change in the image.
	for _, r := range results {
		f.proposals.applied(r)
	}
}

// savedState is a snapshot: the image with lists of its topics and ACLs.
type savedState struct {
	*Image
	Topics []*Topic
	ACLs   []ACL
	Hidden controllerOnly // stored snapshots have this name
}

// Snapshot takes the newest image, which never changes.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	s := f.state.Load()
	return &savedState{
		Image: s.image, Topics: slices.Collect(s.image.Topics.All()), ACLs: s.image.ACLs.All(), Hidden: s.controllerOnly,
	}, nil
}

// Persist writes the snapshot.
func (s *savedState) Persist(sink raft.SnapshotSink) error {
	if err := json.NewEncoder(sink).Encode(s); err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

// Release does nothing: a snapshot holds no resources.
func (s *savedState) Release() {}

// Restore replaces the state with a snapshot.
func (f *fsm) Restore(r io.ReadCloser) error {
	defer r.Close()
	s := savedState{Image: emptyImage()}
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return fmt.Errorf("%w: %w", errEntry, err)
	}
	for _, t := range s.Topics {
		s.Image.Topics = s.Image.Topics.With(t)
	}
	for _, a := range s.ACLs {
		s.Image.ACLs = s.Image.ACLs.With(a)
	}
	f.publish(s.Image, s.Hidden)
	return nil
}

// result is what the apply of a proposed command returned.
type result struct {
	proposal uint64
	answer   any
	err      error
}

// proposals are the commands of this node that are not applied yet.
type proposals struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]chan result // nil unless this node leads
}

// open accepts proposals with ids above last. No entry that this node may still
// apply must have such an id.
func (p *proposals) open(last uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last, p.waiting = last, map[uint64]chan result{}
}

// close fails all proposals: it is unknown whether they will be applied.
func (p *proposals) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, ch := range p.waiting {
		ch <- result{err: errDeposed}
	}
	p.waiting = nil
}

// add returns the id of a new proposal and the channel for its result, which is nil
// if this node does not lead.
func (p *proposals) add() (uint64, <-chan result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting == nil {
		return 0, nil
	}
	p.last++
	ch := make(chan result, 1)
	p.waiting[p.last] = ch
	return p.last, ch
}

func (p *proposals) remove(id uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.waiting, id)
}

func (p *proposals) applied(r result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ch := p.waiting[r.proposal]; ch != nil {
		ch <- r
		delete(p.waiting, r.proposal)
	}
}
