package log

import (
	"encoding/binary"
	"slices"
	"sort"
)

// noEpoch and noOffset are the answer for an unknown leader epoch.
const (
	noEpoch  = -1
	noOffset = -1
)

// EpochStart is a leader epoch and its first offset.
type EpochStart struct {
	Epoch  int32
	Offset int64
}

// The list of leader epochs has every term with an entry in the log, and the newest one
// before the log start. Kafka's LeaderEpochFileCache removes an epoch without records
// when the next one starts. Here [Partition.EpochEnd] skips it instead, since a
// truncation may make it the newest again.

// startEpoch adds the leader epoch of the entry, if it is new.
func (t *fileTx) startEpoch(d *draft, e *Entry) error {
	epoch := int32(e.Term - 1)
	if n := len(d.epochs); e.Term == 0 || n > 0 && d.epochs[n-1].Epoch >= epoch {
		return nil
	}
	return t.setEpochs(d, append(d.epochs, EpochStart{Epoch: epoch, Offset: e.Base}))
}

// setEpochs stores the list, which must not be changed afterwards.
func (t *fileTx) setEpochs(d *draft, epochs []EpochStart) error {
	if slices.Equal(epochs, d.epochs) {
		return nil
	}
	d.epochs = epochs
	return t.putState(stateKey(d.p.id, stateEpochs, nil), encodeEpochs(epochs))
}

// epochBytes is the length of a stored [EpochStart].
const epochBytes = 12

// encodeEpochs avoids the reflection of binary.Append, because each new epoch stores the whole list.
func encodeEpochs(epochs []EpochStart) []byte {
	b := make([]byte, 0, epochBytes*len(epochs))
	for _, e := range epochs {
		b = binary.BigEndian.AppendUint32(b, uint32(e.Epoch))
		b = binary.BigEndian.AppendUint64(b, uint64(e.Offset))
	}
	return b
}

// epochsUpTo returns the epochs up to the term. Appending to them leaves the later ones as they are.
func epochsUpTo(epochs []EpochStart, term uint64) []EpochStart {
	n := len(epochs)
	for n > 0 && uint64(epochs[n-1].Epoch)+1 > term {
		n--
	}
	return slices.Clip(epochs[:n])
}

// epochsFrom returns the epochs of a log that starts at the offset
// (LeaderEpochFileCache.truncateFromStart).
func epochsFrom(epochs []EpochStart, logStart int64) []EpochStart {
	n := sort.Search(len(epochs), func(i int) bool { return epochs[i].Offset > logStart })
	if n == 0 {
		return epochs
	}
	kept := slices.Clone(epochs[n-1:])
	kept[0].Offset = logStart
	return kept
}

// EpochEnd returns the end offset of a leader epoch
// (LeaderEpochFileCache.endOffsetFor): the largest known epoch at or below it, and the
// start of the next one, or the log end. It is -1, -1 for a later epoch, and for an
// earlier one that epoch and the first known start.
func (p *Partition) EpochEnd(epoch int32) (int32, int64) {
	p.mu.RLock()
	epochs, end := p.epochs, p.tail.end
	p.mu.RUnlock()
	n := len(epochs)
	switch {
	case epoch < 0 || n == 0 || epoch > epochs[n-1].Epoch:
		return noEpoch, noOffset
	case epoch == epochs[n-1].Epoch:
		return epoch, end
	}
	higher := sort.Search(n, func(i int) bool { return epochs[i].Epoch > epoch })
	// An epoch that starts where the next one does has no records.
	for higher+1 < n && epochs[higher+1].Offset == epochs[higher].Offset {
		higher++
	}
	floor := higher - 1
	for floor >= 0 && epochs[floor].Offset == epochs[higher].Offset {
		floor--
	}
	if floor < 0 {
		return epoch, epochs[higher].Offset
	}
	return epochs[floor].Epoch, epochs[higher].Offset
}

// Epochs returns the leader epochs with entries in the log. It must not be changed.
func (p *Partition) Epochs() []EpochStart {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.epochs
}

// EpochAt returns the leader epoch of the record at offset, or -1. For the log end it
// is the newest one.
func (p *Partition) EpochAt(offset int64) int32 {
	p.mu.RLock()
	defer p.mu.RUnlock()
	n := sort.Search(len(p.epochs), func(i int) bool { return p.epochs[i].Offset > offset })
	if n == 0 {
		return noEpoch
	}
	return p.epochs[n-1].Epoch
}
