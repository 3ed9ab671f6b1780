package log

// These methods use the producer state of the stored batches, under the partition's lock.

// addProducerBatch adds a stored batch to the producer state. The caller holds mu.
func (p *Partition) addProducerBatch(b *ProducerBatch) {
	if a, ok := p.producers.addStored(b); ok {
		p.aborted = append(p.aborted, a)
	}
	p.producers.onHighWatermarkUpdated(p.clampedHW())
}

// FirstUnstableOffset returns the first offset of the oldest transaction that is ongoing,
// or whose marker is not below the high watermark. It is -1 if there is none, and never
// below the log start (UnifiedLog.maybeIncrementFirstUnstableOffset).
func (p *Partition) FirstUnstableOffset() int64 {
	p.mu.RLock()
	defer p.mu.RUnlock()
	first := p.producers.firstUnstable(p.clampedHW())
	if first < 0 {
		return first
	}
	return max(first, p.meta.logStart)
}

// CheckProducer is [Producers.Check] of the stored state.
func (p *Partition) CheckProducer(b ProducerBatch) (dup *ProducerBatch, err error) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.producers.Check(b)
}

// InTransaction is [Producers.InTransaction] of the stored state.
func (p *Partition) InTransaction(producerID int64, epoch int16) bool {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.producers.InTransaction(producerID, epoch)
}

// CloneProducer copies the stored state of one producer.
func (p *Partition) CloneProducer(id int64) *Producers {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.producers.one(id)
}

// Producers lists the producers of the stored state, ordered by id.
func (p *Partition) Producers() []Producer {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return p.producers.List()
}

// ExpireProducers is [Producers.Expire] of the stored state. Expired producers may return
// with a restart, until it is called again.
func (p *Partition) ExpireProducers(nowMs, ms int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.producers.Expire(nowMs, ms)
}
