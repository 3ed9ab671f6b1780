package cluster

import (
	"fmt"
	"strings"
	"time"
)

// Disk is what is wrong with a broker's disk; the zero value is a good disk.
//
// Appends of all partitions that arrive together are one write. A sync follows from
// flush.messages and flush.ms. A read is a client's fetch of records or search by
// time; followers do not read from the disk.
//
// At the first error the broker answers KAFKA_STORAGE_ERROR and halts, as Kafka does
// when its last log directory has failed. Other brokers take over as after a crash,
// and [Node.Restart] starts the broker again over its file.
type Disk struct {
	// SlowWrites, SlowSyncs and SlowReads are added to each operation. When a write
	// takes longer than replica.lag.time.max.ms, and 5 s at least, other brokers lead.
	SlowWrites time.Duration `json:"slow_writes_ns,omitempty"`
	SlowSyncs  time.Duration `json:"slow_syncs_ns,omitempty"`
	SlowReads  time.Duration `json:"slow_reads_ns,omitempty"`
	// FailWrite, FailSync and FailRead are the number of the operation that fails with
	// EIO, counted from this call of [Node.Disk]; 0 means none. Only writes with records
	// count.
	FailWrite int `json:"fail_write,omitempty"`
	FailSync  int `json:"fail_sync,omitempty"`
	FailRead  int `json:"fail_read,omitempty"`
	// FullAfter is how many bytes of batches can still be written before writes fail
	// with ENOSPC; 0 means no limit.
	FullAfter int64 `json:"full_after,omitempty"`
}

// String describes the faults; it is empty for a good disk.
func (d Disk) String() string {
	var parts []string
	for _, p := range []struct {
		wrong bool
		text  string
	}{
		{d.SlowWrites > 0, fmt.Sprintf("writes take %v longer", d.SlowWrites)},
		{d.SlowSyncs > 0, fmt.Sprintf("syncs take %v longer", d.SlowSyncs)},
		{d.SlowReads > 0, fmt.Sprintf("reads take %v longer", d.SlowReads)},
		{d.FailWrite > 0, fmt.Sprintf("write %d fails", d.FailWrite)},
		{d.FailSync > 0, fmt.Sprintf("sync %d fails", d.FailSync)},
		{d.FailRead > 0, fmt.Sprintf("read %d fails", d.FailRead)},
		{d.FullAfter > 0, fmt.Sprintf("full after %d bytes", d.FullAfter)},
	} {
		if p.wrong {
			parts = append(parts, p.text)
		}
	}
	return strings.Join(parts, ", ")
}
