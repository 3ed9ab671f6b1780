package sent

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/minikafka/minikafka/log"
)

// Number is the index of an id in [Tally.IDs].
type Number int32

// ID is an id with its calls, and with the records that contain it.
type ID struct {
	Text string
	// Successes and Failures are the numbers of its calls without and with an error.
	Successes, Failures int32
	// Copies is the number of its records. Partition and First are where the first was found, and Last is the offset of
	// the last one in that partition.
	Copies      int32
	Partition   int32
	First, Last int64
	// Reordered is set if its only record stands behind one that was sent later.
	Reordered bool
	// FromClient is set if a client has sent a record with the id. Seeded records are then input, and no copies.
	FromClient bool
	// Behind is an id that is stored before this one, although the same caller has reported it later. Such an id is never
	// the first, so 0 means none. Unlike Reordered, it proves no mistake, because late calls may be in any order.
	Behind Number

	call, lastCall int32 // the indexes of its first and its last call
}

// Duplicated reports whether more records have the id than its calls explain. A failed send may have been stored.
func (id *ID) Duplicated() bool { return id.Copies > max(id.Successes, 1) }

// Tally compares the calls that were made before it with the records of their topic.
type Tally struct {
	// IDs are in the order of their first calls.
	IDs []ID
	// Calls and Successes are the numbers of all calls, and of those without an error.
	Calls, Successes int64
	// Strangers is the number of records without an id.
	Strangers int64
	// Visible is set if the ids are known to be readable in their records.
	Visible bool

	source *Calls
	calls  []call
	index  *index
	found  []Number // the memory of Find
	copies map[log.PartitionID][]storedCopy
	// deleted has the copies that have gone with their topic. They count only for the order.
	deleted map[log.PartitionID][]storedCopy
}

// storedCopy is a record with an id.
type storedCopy struct {
	number Number
	epoch  int32
	offset int64
	seeded bool
}

// Tally begins a comparison. The caller must read the logs afterwards, so that they have the records of all calls.
func (c *Calls) Tally() *Tally {
	calls, visible := c.soFar()
	t := &Tally{
		IDs: make([]ID, 0, len(calls)), Calls: int64(len(calls)), Visible: visible,
		source: c, calls: calls, copies: map[log.PartitionID][]storedCopy{}, deleted: map[log.PartitionID][]storedCopy{},
	}
	numbers := make(map[string]Number, len(calls))
	for i, made := range calls {
		number, known := numbers[made.id]
		if !known {
			number = Number(len(t.IDs))
			numbers[made.id] = number
			t.IDs = append(t.IDs, ID{Text: made.id, Partition: -1, First: -1, Last: -1, call: int32(i)})
		}
		t.IDs[number].lastCall = int32(i)
		if made.failed {
			t.IDs[number].Failures++
		} else {
			t.IDs[number].Successes++
			t.Successes++
		}
	}
	t.index = newIndex(numbers, t.IDs)
	return t
}

// Has reports whether an id has a call.
func (t *Tally) Has(id string) bool {
	_, known := t.index.numbers[id]
	return known
}

// Find returns the ids that a record contains. The result is valid until the next call of Find or Count.
func (t *Tally) Find(r *log.Record) []Number {
	t.found = t.index.inRecord(t.found[:0], r)
	return t.found
}

// Count counts the committed records of a batch. The batches of a partition must come in the order of its log.
// seeded is set if the test has written the batch with the cluster's own Produce.
func (t *Tally) Count(partition log.PartitionID, epoch int32, records []log.Record, seeded bool) {
	copies := t.copies[partition]
	for i := range records {
		r := &records[i]
		numbers := t.Find(r)
		if len(numbers) == 0 {
			t.Strangers++
		}
		for _, number := range numbers {
			t.Visible = true
			if !seeded {
				t.IDs[number].FromClient = true
			}
			copies = append(copies, storedCopy{number, epoch, r.Offset, seeded})
		}
	}
	t.copies[partition] = copies
}

// Recall notes where a client's record with an id was in a partition that has been deleted. The records may come in any order.
func (t *Tally) Recall(partition log.PartitionID, at Position, number Number) {
	t.deleted[partition] = append(t.deleted[partition], storedCopy{number: number, epoch: at.Epoch, offset: at.Offset})
}

// HasCounted reports whether Count has seen a record with an id at an offset.
func (t *Tally) HasCounted(partition log.PartitionID, offset int64) bool {
	_, found := slices.BinarySearchFunc(t.copies[partition], offset, func(c storedCopy, offset int64) int { return cmp.Compare(c.offset, offset) })
	return found
}

// Finish sets the copies and the order of the ids, after all records have been counted.
func (t *Tally) Finish() {
	isInput := func(c storedCopy) bool { return c.seeded && t.IDs[c.number].FromClient }
	byNumber := func(a, b log.PartitionID) int { return cmp.Compare(a.Partition, b.Partition) }
	for _, partition := range slices.SortedFunc(maps.Keys(t.copies), byNumber) { // Each report must name the same first copy.
		t.copies[partition] = slices.DeleteFunc(t.copies[partition], isInput)
		for _, c := range t.copies[partition] {
			t.IDs[c.number].add(partition.Partition, c.offset)
		}
	}
	t.checkOrder()
}

func (id *ID) add(partition int32, offset int64) {
	if id.Copies == 0 {
		id.Partition = partition
		id.First = offset
	}
	if id.Partition == partition {
		id.Last = offset
	}
	id.Copies++
}

// Time returns when the first call for an id was made.
func (t *Tally) Time(id *ID) time.Time { return t.source.began.Add(t.calls[id.call].at) }

// LastTime returns when the last call for an id was made.
func (t *Tally) LastTime(id *ID) time.Time { return t.source.began.Add(t.calls[id.lastCall].at) }

// Site returns where the first call for an id was made.
func (t *Tally) Site(id *ID) string { return t.calls[id.call].site }
