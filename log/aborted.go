package log

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
)

// AbortedTxn is an aborted transaction, whose records read_committed consumers drop.
// LastOffset is the offset of its marker.
type AbortedTxn struct {
	ProducerID, FirstOffset, LastOffset int64
}

// abortedTxn is an entry of the transaction index.
type abortedTxn struct {
	txnSpan
	// stable is the last stable offset after the marker. No later transaction of the
	// list began before it, which ends a search (TransactionIndex).
	stable int64
}

// abortedBytes is the length of an encoded abortedTxn.
const abortedBytes = 32

// putAborted stores the list. What is aborted later is found again by replaying the
// log from the newest snapshot.
func (t *fileTx) putAborted(p *Partition, list []abortedTxn) error {
	return t.putState(stateKey(p.id, stateAborted, nil), encodeAborted(list))
}

func encodeAborted(list []abortedTxn) []byte {
	b := make([]byte, 0, len(list)*abortedBytes)
	for _, a := range list {
		for _, v := range []int64{a.producerID, a.first, a.last, a.stable} {
			b = binary.BigEndian.AppendUint64(b, uint64(v))
		}
	}
	return b
}

func parseAborted(b []byte) ([]abortedTxn, error) {
	if len(b)%abortedBytes != 0 {
		return nil, fmt.Errorf("%w: aborted transactions of %d bytes", ErrCorruptFile, len(b))
	}
	list := make([]abortedTxn, 0, len(b)/abortedBytes)
	for ; len(b) > 0; b = b[abortedBytes:] {
		v := func(i int) int64 { return int64(binary.BigEndian.Uint64(b[8*i:])) }
		list = append(list, abortedTxn{txnSpan: txnSpan{producerID: v(0), first: v(1), last: v(2)}, stable: v(3)})
	}
	return list, nil
}

// addStored adds a stored batch, and returns the transaction that it aborts.
func (s *Producers) addStored(b *ProducerBatch) (abortedTxn, bool) {
	done, ok := s.add(b)
	if !ok || b.Commit {
		return abortedTxn{}, false
	}
	stable := done.last + 1
	if len(s.ongoing) > 0 {
		stable = min(stable, s.ongoing[0].first)
	}
	return abortedTxn{txnSpan: done, stable: stable}, true
}

// AbortedTxns lists the aborted transactions with a record or marker in [from, to), in the order of their markers
// (TransactionIndex.collectAbortedTxns).
func (p *Partition) AbortedTxns(from, to int64) []AbortedTxn {
	p.mu.RLock()
	defer p.mu.RUnlock()
	var list []AbortedTxn
	i := sort.Search(len(p.aborted), func(i int) bool { return p.aborted[i].last >= from })
	for _, a := range p.aborted[i:] {
		if a.first < to {
			list = append(list, AbortedTxn{ProducerID: a.producerID, FirstOffset: a.first, LastOffset: a.last})
		}
		if a.stable >= to {
			break
		}
	}
	return list
}

// forgetAborted removes aborted transactions from the index.
func (t *fileTx) forgetAborted(d *draft, gone func(abortedTxn) bool) error {
	p := d.p
	if !slices.ContainsFunc(d.aborted, gone) {
		return nil
	}
	d.aborted = slices.DeleteFunc(slices.Clone(d.aborted), gone)
	d.publish = append(d.publish, func() { p.aborted = slices.DeleteFunc(slices.Clone(p.aborted), gone) })
	return t.putAborted(p, d.aborted)
}
