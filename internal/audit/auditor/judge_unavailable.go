package auditor

import (
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/audit"
)

// watermarked is implemented by [Logs] that know how far consumers can read.
type watermarked interface {
	// HighWatermark returns that of a partition with a leader. It first waits for the replication up to an offset, unless
	// a fault holds that back.
	HighWatermark(id log.PartitionID, end int64) (offset int64, hasLeader bool)
}

// unavailable reports the acknowledged records above the high watermarks. It is for topics with promises, whose records
// would otherwise count as arrived.
func (e *evidence) unavailable() {
	logs, ok := e.logs.(watermarked)
	if !ok {
		return
	}
	for _, p := range lists.ByKey(e.partitions) {
		var end int64
		for _, r := range p.acked {
			end = max(end, r.last+1)
		}
		readable, hasLeader := logs.HighWatermark(p.id, end)
		if !hasLeader || readable >= end {
			continue
		}
		contents := e.contents(p, func(_ int32, _, last int64) bool { return last >= readable })
		for _, r := range p.acked {
			_, hidden := r.cut(readable)
			why := cause{at: r.since, text: "too few in-sync replicas have the records, so they are above the high watermark"}
			if f := p.finding(&loss{offsetRange: hidden, cause: why, kind: audit.Unavailable}, contents); !hidden.empty() && f.Count > 0 {
				e.report.add(f)
			}
		}
	}
}
