package auditor

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/interference"
	"github.com/minikafka/minikafka/log"
)

// This file adds steps to a [scene] that change requests before the ledger sees them, or logs behind its back.

// tamperings get the rest of their step. Those that send a batch have the words and options of "send".
var tamperings = map[string]func(s *scene, rest string){
	// A broker has handled the request, but responds only at "resume".
	"stall":  func(s *scene, rest string) { s.stalled = s.prepare(rest) },
	"resume": func(s *scene, _ string) { s.ledger.Answer(s.stalled) },

	"send-undecodable":  sendChanged(func(x *Exchange) { x.Appends[0].Batch.Raw[batchHeaderBytes] = 0x7f }),
	"send-unrecognized": sendChanged(func(x *Exchange) { x.Appends[0].Duplicate = false }),
	"send-as-billing":   sendChanged(func(x *Exchange) { x.Request.(*kmsg.ProduceRequest).TransactionID = new("billing") }),
	"send-at-offset-1":  sendChanged(func(x *Exchange) { x.Appends[0].First, x.Appends[0].Last = 1, 1 }),
	"send-nowhere": sendChanged(func(x *Exchange) {
		x.Request.(*kmsg.ProduceRequest).Topics[0].Partitions[0].Partition = 9
		x.Appends[0].ID.Partition = 9
	}),

	// These change the first batch of the log.
	"corrupt": func(s *scene, _ string) { s.log.batches[0].Raw[batchHeaderBytes]++ },
	"empty":   func(s *scene, _ string) { s.log.batches[0].Batch = emptied(s.log.batches[0].Batch) },
	"stamp":   (*scene).setLogAppendTime,

	"compact":       (*scene).compactLog,
	"short-cleanup": func(s *scene, _ string) { s.set(Settings{Compacts: true, DeleteRetention: time.Millisecond}) },
	"unverified":    func(s *scene, _ string) { s.set(Settings{Unverified: true}) },
	"replace-file": func(s *scene, _ string) {
		s.ledger.Interference().Add(interference.ReplacedFile, interference.Partition(s.log.ID))
	},
	"forge-marker": func(s *scene, _ string) {
		s.ledger.Interference().Add(interference.Marker, interference.TransactionalID("payments"))
	},
	"next-cluster": (*scene).nextCluster,
	// The report can read the logs, but knows nothing else of them, such as their last stable offsets.
	"only-logs": func(s *scene, _ string) { s.view = struct{ Logs }{s} },
	"meanwhile": func(s *scene, rest string) { s.meanwhile = strings.Split(rest, " and ") },
}

func (s *scene) Scan(id log.PartitionID, from int64, fn func(*log.Batch)) (start, end int64, err error) {
	for _, text := range s.meanwhile {
		s.step(text)
	}
	s.meanwhile = nil
	return s.history.Scan(id, from, fn)
}

// prepare sends a batch, and returns its exchange, which the ledger has not seen.
func (s *scene) prepare(rest string) *Exchange {
	own := s.ledger
	s.ledger = NewLedger()
	s.ledger.from = own.from
	s.do("send " + rest)
	s.ledger = own
	return s.produced[len(s.produced)-1]
}

func sendChanged(change func(*Exchange)) func(*scene, string) {
	return func(s *scene, rest string) {
		x := s.prepare(rest)
		change(x)
		s.ledger.Answer(x)
	}
}

func (s *scene) set(settings Settings) { s.ledger.Configure(s.log.Topic, s.log.ID, settings) }

// nextCluster starts another cluster with the same data directory.
func (s *scene) nextCluster(string) {
	from := s.ledger.from
	s.ledger = NewLedger()
	s.ledger.from = from
	s.log.Log.Committed = s.log.Log.End
	s.ledger.Lead(s.log.Leadership)
}

// compactLog makes the topic a compacted one, and removes the batch at an offset if the step has one.
func (s *scene) compactLog(removed string) {
	s.set(Settings{Compacts: true, DeleteRetention: time.Hour})
	var batches []*log.Batch
	for _, b := range s.log.batches {
		if strconv.FormatInt(b.BaseOffset, 10) == removed {
			batches = append(batches, nil)
		} else {
			batches = append(batches, &b.Batch)
		}
	}
	s.log.compacted = replicaWith(s.t, batches)
}

// replicaWith makes a log of batches with one offset each. nil is a batch that compaction has removed.
func replicaWith(t *testing.T, batches []*log.Batch) *log.Partition {
	t.Helper()
	p := replicaOf(t, "")
	for i, b := range batches {
		e := log.Entry{Index: uint64(i + 1), Term: 1, Kind: log.KindStub, Base: int64(i), Last: int64(i)}
		if b != nil {
			e.Kind, e.Data = log.KindBatch, b.Raw
		}
		if err := p.Append([]log.Entry{e}, false); err != nil {
			t.Fatal(err)
		}
	}
	p.SetHighWatermark(p.LogEndOffset())
	return p
}

// setLogAppendTime gives the first batch the broker's time, as message.timestamp.type=LogAppendTime does.
func (s *scene) setLogAppendTime(string) {
	const attributesAt, maxTimestampAt, logAppendTime = 22, 35, 0x08
	b := s.log.batches[0]
	b.Raw[attributesAt] |= logAppendTime
	binary.BigEndian.PutUint64(b.Raw[maxTimestampAt:], uint64(time.Now().UnixMilli()))
	b.Batch = signed(b.Raw)
}

// emptied returns what the cleaner leaves of a producer's last batch.
func emptied(b log.Batch) log.Batch {
	const countAt = 57
	raw := slices.Clone(b.Raw[:batchHeaderBytes])
	clear(raw[countAt:])
	return signed(raw)
}

// signed corrects the length and the CRC of a changed batch.
func signed(raw []byte) log.Batch {
	const lengthAt, crcAt = 8, 17
	binary.BigEndian.PutUint32(raw[lengthAt:], uint32(len(raw)-lengthAt-4))
	binary.BigEndian.PutUint32(raw[crcAt:], crc32.Checksum(raw[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	b, _, _ := log.ParseBatch(raw)
	return b
}

func TestComparisonWithTheLog(t *testing.T) {
	t.Parallel()
	const retried = "send a id=7 ms=1 response=none, send a id=7 ms=1 conn=2, "
	play(t, []situation{
		{"a batch is damaged", "send a, corrupt", "broken-promise a", "other records"},
		{"an equal batch has another leader epoch", "elect, send a ms=1, overwrite a ms=1", "broken-promise a", "other records"},
		{"a retry was acknowledged for another producer's batch", retried + "overwrite a id=8", "broken-promise a", "other records"},
		{"a retry was acknowledged for another sequence number", retried + "overwrite a id=7 seq=1", "broken-promise a", "other records"},
		{"the original is acknowledged after its retry", "stall a id=7 ms=1, send a id=7 ms=1 conn=2, resume, overwrite b id=7", "broken-promise a", ""},
		{"a failed request was promised nothing", "send a response=none, overwrite b", "unknown-stored a", ""},
		{"a failed request of an open transaction was promised nothing", "send a txn=7 response=none, overwrite b", "", ""},
		{"the leader changes during the report", "send a, meanwhile elect keep=0 unclean=yes and send b", "", ""},
		{"compaction begins during the report", "send a, send b, meanwhile compact 0", "", ""},
		{"a file with forgotten records is replaced", "bounds recent=1, send a, send b, replace-file", "?older records", ""},
		{"a file of a deleted topic without records was replaced", "replace-file, delete-topic", "", ""},
		{
			"forgotten sequence numbers go back after an election",
			"configure expiration=1000, send a id=7 seq=1, elect unclean=yes, send b id=7, bounds recent=1, send x",
			"", "in another order",
		},
		{"markers have no sequence numbers", "configure expiration=1000, send a txn=7, commit, send b txn=7 seq=1, commit", "", ""},
	})
}

func TestSearchInTheLog(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{
			"retention deletes a batch whose offset only a retry has learned",
			"send a id=7 ms=1 response=none stored=unseen, send a id=7 ms=1 conn=2, delete-records, expect a",
			"", "",
		},
		{"the original ends after the commit of its retry", "stall a txn=7 ms=1 response=none, send a txn=7 ms=1 conn=2, commit, resume, expect a", "", ""},
		{"an earlier cluster has stored an equal batch", "send a ms=1, next-cluster, send a ms=1 error=REQUEST_TIMED_OUT", "abandoned a", ""},
		{"an earlier cluster has stored an extra record", "send a, next-cluster, send b, expect b", "extra a", `offset 0 sent by ""`},
		{
			"two failed attempts are one batch of a compacted log",
			"send a id=7 ms=1 response=none, send a id=7 ms=1 error=REQUEST_TIMED_OUT conn=2, compact",
			"unknown-stored a", "",
		},
		{"the broker sets the timestamps", "proxy, send a response=none stored=unseen, stamp", "unknown-stored a", ""},
		{"the broker sets an idempotent producer's timestamps", "proxy, send a id=7 response=none stored=unseen, stamp", "unknown-stored a", ""},
		{"a partition does not exist", "send-nowhere a response=none stored=no", "abandoned a", ""},
		{"a proxy does not know a partition", "proxy, send-nowhere a response=none stored=no", "?failed requests", ""},
		{"the last stable offset is unknown", "only-logs, send a txn=7, commit response=none, expect a", "", ""},
		{"a transaction's request is under way", "stall a txn=7, send b ms=0 error=REQUEST_TIMED_OUT", "abandoned b", ""},
		{
			"a request behind a forgotten transaction is under way",
			"bounds recent=1, send x txn=7, stall a, send b ms=0 error=REQUEST_TIMED_OUT client=other conn=2",
			"abandoned b", "",
		},
		{
			"a retry is acknowledged at the offset of a second copy",
			"send a id=7 ms=1, send a id=7 ms=1 stored=again response=none conn=2, send-at-offset-1 a id=7 ms=1 conn=3",
			"duplicated a", "",
		},
		{"a false duplicate is acknowledged before the original", "stall a id=7, send b id=7 conn=2, resume", "lost b", "a defect in the client"},
		{"a proxy does not recognize a false duplicate", "proxy, send a id=7, send-unrecognized b id=7", "lost b", "a defect in the client"},
	})
}

func TestUndecodableBatches(t *testing.T) {
	t.Parallel()
	play(t, []situation{
		{"its producer asks for a commit", "send-undecodable a txn=7 error=CORRUPT_MESSAGE, commit error=INVALID_TXN_STATE marker=none", "abandoned 1", ""},
		{"its producer aborts", "send-undecodable a txn=7 error=CORRUPT_MESSAGE, abort marker=none", "", ""},
		{"its retry arrives intact", "send-undecodable a id=7 ms=1 error=CORRUPT_MESSAGE, send a id=7 ms=1", "", ""},
		{"a fault acknowledges it", "send-undecodable a response=forged stored=no", "", ""},
		{"a broker can decode and store it", "send-undecodable a id=7 response=none, send b id=7 seq=1 conn=2", "", ""},
		{
			"its stream is full",
			"bounds recent=1 kept=1, send x error=INVALID_RECORD, send-undecodable a error=CORRUPT_MESSAGE",
			"abandoned x; ?later failed requests", "",
		},
	})
}
