package replication

import "github.com/minikafka/minikafka/log"

// activity says whether a replica runs raft, and if not, why it needs none. The package's comment has a table
// of these states. A replica never becomes dormant or settled again.
type activity int8

const (
	dormant activity = iota // see dormant.go
	settled                 // see settled.go
	resting                 // see rest.go
	running
)

// firstActivity returns the state of a replica that has just been opened.
func (m *Manager) firstActivity(l *log.Partition) activity {
	switch {
	case l.Term() == 0:
		return dormant
	case m.FirstStart && l.HighWatermark() == l.LogEndOffset():
		return settled
	default:
		return resting
	}
}
