package election

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"github.com/minikafka/minikafka/log"
)

// Contents summarises a controller's file.
type Contents struct {
	// Commit is the number of the last commit; see ControllerConfig.Commits.
	Commit uint64
	// Last is the last entry of the log, and Image the metadata after it.
	Last  log.Progress
	Image *Image
	// StaticMinISR is the static min.insync.replicas of the controller that was active last.
	StaticMinISR string
	// Removals is set if replicas may ever have been deleted or moved.
	Removals bool
}

// Inspect checks all of a controller's file without writing to it. It returns nil if the file
// is missing or has no entries. Its errors are those of [log.Open].
func Inspect(path string, rules ConfigRules) (*Contents, error) {
	c := &Contents{}
	err := log.ViewFile(path, func(tx *bolt.Tx) error {
		format, err := checkFormat(tx)
		if err != nil {
			return err
		}
		f := newFSM(rules, slog.New(slog.DiscardHandler))
		if err := c.replay(tx, format, f); err != nil {
			return fmt.Errorf("%w: %w", log.ErrCorruptFile, err)
		}
		c.Commit, c.Image = tx.Bucket(bucketMeta).Sequence(), f.image()
		hidden := f.state.Load().controllerOnly
		c.StaticMinISR = strings.TrimSpace(hidden.Static[minISRConfig])
		c.Removals = !hidden.NoRemovals
		return nil
	})
	if err != nil || c.Last.Index == 0 {
		return nil, err
	}
	return c, nil
}

// replay applies the snapshot and the entries after it.
func (c *Contents) replay(tx *bolt.Tx, format string, f *fsm) error {
	if b := tx.Bucket(bucketSnapshot); b.Get(keySnapshotMeta) != nil {
		var meta raft.SnapshotMeta
		data := io.NopCloser(bytes.NewReader(plain(format, b.Get(keySnapshotData))))
		if err := errors.Join(json.Unmarshal(plain(format, b.Get(keySnapshotMeta)), &meta), f.Restore(data)); err != nil {
			return err
		}
		c.Last = log.Progress{Term: meta.Term, Index: meta.Index}
	}
	var commands []loggedCommand
	cursor := tx.Bucket(bucketLog).Cursor()
	for k, v := cursor.Seek(indexKey(c.Last.Index + 1)); k != nil; k, v = cursor.Next() {
		var l raft.Log
		if parseEntry(index(k), plain(format, v), &l) != nil || l.Index != c.Last.Index+1 || l.Term < c.Last.Term {
			return errEntry
		}
		c.Last = log.Progress{Term: l.Term, Index: l.Index}
		if proposal, cmd, err := decode(l.Data); err == nil && l.Type == raft.LogCommand {
			commands = append(commands, loggedCommand{cmd, l.Term, l.Index, proposal})
		} else if !ofRaft(&l) {
			return errEntry
		}
	}
	f.applyCommands(commands)
	return nil
}

// ofRaft reports whether an entry is one that raft writes itself. Format 3 has no checksums.
func ofRaft(l *raft.Log) bool {
	if l.Type != raft.LogConfiguration {
		return l.Type == raft.LogNoop && len(l.Data) == 0
	}
	servers := raft.DecodeConfiguration(l.Data).Servers // a panic is an error here, but not when raft starts
	return len(servers) > 0 && !slices.ContainsFunc(servers, func(s raft.Server) bool {
		return s.Suffrage != raft.Voter || string(s.ID) != string(s.Address)
	})
}

func removes(cmd Command) bool {
	_, deletes := cmd.(*DeleteTopics)
	_, moves := cmd.(*AlterReassignments)
	return deletes || moves
}
