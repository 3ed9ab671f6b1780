package swarm

import (
	"os"
	"path/filepath"

	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// These faults happen to the data directory.

// reopen closes the cluster as it is, and starts another one over its directory.
func (r *run) reopen(p partition) {
	r.tell(p, "reopen the directory")
	r.reopenAfter(func() {})
}

func (r *run) reopenAfter(change func()) {
	r.close()
	change()
	r.options.Network = network.NewPipes()
	r.open()
	r.paths.take(reopened)
}

func (r *run) file(broker int32) string {
	return filepath.Join(r.options.DataDir, datadir.BrokerFile(broker))
}

// reopenDamaged is reopen with a broker's file that is cut, or has a few flipped bits. The start repairs it.
func (r *run) reopenDamaged(p partition) {
	id := r.replica(p)
	if !r.mayEndUncleanly(id) {
		return
	}
	r.tell(p, "reopen the directory with a damaged file of %d", id)
	r.reopenAfter(func() {
		content, err := os.ReadFile(r.file(id))
		r.must(err)
		if oneIn(r.rng, 4) {
			content = content[:1+r.rng.IntN(len(content))]
		}
		for range pick(r.rng, 1, 5, 20) {
			content[r.rng.IntN(len(content))] ^= 1 << r.rng.IntN(8)
		}
		r.must(os.WriteFile(r.file(id), content, 0o600))
	})
}

// loseFile restarts a broker without its file, while the others continue.
func (r *run) loseFile(p partition) {
	id := r.replica(p)
	if !r.running(id) || !r.mayEndUncleanly(id) {
		return
	}
	r.tell(p, "crash %d, and remove its file", id)
	if r.broker(id).Crash() != nil {
		return // A bad disk has just halted it.
	}
	r.must(os.Remove(r.file(id)))
	r.must(r.broker(id).Disk(cluster.Disk{}))
	if r.broker(id).Restart() == nil {
		r.paths.take(fileLost)
		return
	}
	r.reopen(p) // Without an active controller, only a whole start can tell what is lost.
}
