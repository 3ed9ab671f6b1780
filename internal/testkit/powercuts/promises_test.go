package powercuts

import (
	"slices"
	"time"
)

type promise string

const (
	syncedRecordSurvives promise = "a synced record survives a power cut"
	syncedDeletionStays  promise = "a synced deletion survives a power cut"
	hungRecordIsLost     promise = "a power cut loses a record whose sync has not ended"
	failingSyncHalts     promise = "a failing sync of a record halts the broker"
	onlyRecordsHalt      promise = "only a sync of records halts a broker"
	onlyRecordsDelay     promise = "a send waits only for syncs of records"
)

var promises = []promise{syncedRecordSurvives, syncedDeletionStays, hungRecordIsLost, failingSyncHalts, onlyRecordsHalt, onlyRecordsDelay}

// check is called wherever a promise applies. The subject is a record's value, or the broker's state.
func (h *history) check(p promise, isKept bool, b *broker, subject any) {
	h.t.Helper()
	h.checked.Store(p, true)
	if !isKept {
		h.t.Errorf("at %v: %v (%v) breaks the promise that %s", h.now(), b, subject, p)
	}
}

// checkSurvivors runs when a broker has returned from its power cut.
func (h *history) checkSurvivors(b *broker) {
	noSyncHasEnded := b.poweredOffAt < b.diskSetAt+b.disk.SlowSyncs // since the disk was set
	for _, topic := range h.topics {
		survivors := h.valuesOn(b, topic)
		for _, r := range topic.records {
			c := b.copyOf(r)
			survives := slices.Contains(survivors, r.value)
			if c.isSynced && c.isHeld && !topic.mayDelete(r) {
				h.check(syncedRecordSurvives, survives, b, r.value)
			}
			if c.isSynced && !c.isHeld {
				h.check(syncedDeletionStays, !survives, b, r.value)
			}
			if noSyncHasEnded && r.sentAt > b.diskSetAt && !r.isBystander {
				h.check(hungRecordIsLost, !survives, b, r.value)
			}
		}
	}
}

// checkFailingSync runs while a broker is running. So its next sync has not failed yet, and cannot have saved a newer record.
func (h *history) checkFailingSync(b *broker, r *record) {
	if b.disk.FailSync == 1 && r.sentAt > b.diskSetAt && !r.isBystander {
		h.check(failingSyncHalts, b.copyOf(r).savedAt == 0, b, r.value)
	}
}

// checkHalt runs just before a broker's power cut.
func (h *history) checkHalt(b *broker) {
	if !h.mayHaveFailedSync(b) {
		h.check(onlyRecordsHalt, b.isRunning(), b, b.State())
	}
}

// checkTimeOfSend runs when a send has returned that has needed no other broker.
func (h *history) checkTimeOfSend(topic *topic, r *record, leader *broker) {
	took := h.now() - r.sentAt
	h.look()
	syncs := h.mostSyncsSince(leader, r.sentAt)
	if topic.flushMessages == off && topic.flushMs != off {
		syncs-- // The record's own sync comes after its acknowledgement.
	}
	if leader.disk.SlowSyncs > 0 {
		eachSync := leader.disk.SlowSyncs + 2*leader.disk.SlowWrites // with the write of its record, and its own
		longest := time.Duration(syncs)*eachSync + mostCommits*leader.disk.SlowWrites + ms
		h.check(onlyRecordsDelay, took <= longest, leader, r.value)
	}
}
