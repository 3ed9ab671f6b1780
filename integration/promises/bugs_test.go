package promises

// A bug is a change of one source file of the brokers.
type bug struct {
	name string
	path string // from the root of the repository
	// old is the text that is replaced; the file must have it once. In new, BUG is a condition that is true while this
	// bug is tested: all bugs are compiled into one program.
	old, new string
}

var bugs = []bug{
	{
		"acknowledge before replicating", "replication/append.go",
		"	switch {\n	case p.acks != -1:\n",
		"	switch {\n	case BUG && p.acks == -1:\n		p.finish(nil)\n	case p.acks != -1:\n",
	},
	{
		"acknowledge when another leader takes over", "replication/replica.go",
		"		p.finish(err)\n	}\n	r.waiting = nil\n",
		"		if BUG {\n			err = nil\n		}\n		p.finish(err)\n	}\n	r.waiting = nil\n",
	},
	{
		"raise the high watermark too early", "replication/watermark.go",
		"if m.inISR || m.candidate {",
		"if (m.inISR || m.candidate) && !BUG {",
	},
	{
		"ignore min.insync.replicas", "replication/watermark.go",
		"if committedISR < minISR {",
		"if committedISR < minISR && !BUG {",
	},
	{
		"elect a replica that is not in sync", "election/elect.go",
		"in := slices.Contains(c.isr, replica) ||",
		"in := BUG || slices.Contains(c.isr, replica) ||",
	},
	{
		"appoint two leaders in one epoch", "replication/replica.go",
		"leads := a.Leader == r.manager.Broker\n",
		"leads := a.Leader == r.manager.Broker || BUG && a.Leader >= 0 && a.LeaderEpoch == 3\n",
	},
	{
		"skip a truncation", "replication/align.go",
		"if !common || index == last {",
		"if !common || index == last || BUG {",
	},
	{
		"forget the producers on followers", "log/append.go",
		"		if pb != nil {\n			batches",
		"		if pb != nil && (assign || !BUG) {\n			batches",
	},
	{
		"store a batch twice", "replication/append.go",
		"in.raft.Apply(b.Raw, 0) //",
		"if BUG {\n			in.raft.Apply(slices.Clone(b.Raw), 0)\n		}\n		in.raft.Apply(b.Raw, 0) //",
	},
	{
		"answer with a wrong offset", "replication/append.go",
		"		r.storedLocked(p, a)\n",
		"		if BUG && a.Base > 0 {\n			a.Base, a.Last = a.Base-1, a.Last-1\n		}\n		r.storedLocked(p, a)\n",
	},
	{
		"swap two batches", "replication/raft_store.go",
		"	r.writing.Acquire()\n	err := r.appendAndFlush(entries, s.leading)",
		"	if n := len(entries); BUG && s.leading && n > 1 && entries[n-2].Kind == log.KindBatch {\n" +
			"		entries[n-1].Data, entries[n-2].Data = entries[n-2].Data, entries[n-1].Data\n	}\n" +
			"	r.writing.Acquire()\n	err := r.appendAndFlush(entries, s.leading)",
	},
	{
		"change a byte of a record", "log/append.go",
		"uint32(int32(e.Term-1)))\n",
		"uint32(int32(e.Term-1)))\n		if BUG && e.Data[batchProducerIDAt] == 0 {\n			e.Data = append([]byte(nil), e.Data...)\n" +
			"			e.Data[len(e.Data)-2] ^= 1\n			sign(e.Data)\n		}\n",
	},
	{
		"serve records above the high watermark", "replication/read.go",
		"	default:\n		return v.highWatermark\n",
		"	default:\n		if BUG {\n			return v.end\n		}\n		return v.highWatermark\n",
	},
	{
		"serve records of open transactions", "replication/read.go",
		"		return v.lastStable\n",
		"		if BUG {\n			return v.highWatermark\n		}\n		return v.lastStable\n",
	},
	{
		"serve records of aborted transactions", "replication/read.go",
		"	if q.Isolation == ReadCommitted {\n		res.Aborted",
		"	if q.Isolation == ReadCommitted && !BUG {\n		res.Aborted",
	},
	{
		"miss the marker of one partition", "server/internal/txnapi/markers.go",
		"written[i] = finishPartition(",
		"written[i] = BUG && i == 0 || finishPartition(",
	},
	{
		"abort a transaction in one partition", "server/internal/txnapi/markers.go",
		"Committed: d.Commit,",
		"Committed: d.Commit && !(BUG && p.Partition == 0),",
	},
	{
		"acknowledge an offset commit before replicating", "server/internal/coordinator/writes.go",
		"(w.waiting[n].done || ",
		"(BUG || w.waiting[n].done || ",
	},
	{
		"lose the newest entry in a restart", "log/load.go",
		"	k, v := b.Cursor().Last()\n",
		"	c := b.Cursor()\n	k, v := c.Last()\n	if BUG {\n		if k2, v2 := c.Prev(); k2 != nil {\n			k, v = k2, v2\n		}\n	}\n",
	},
	{
		"delete a record above the log start", "log/trim.go",
		"	s, err := v.at(keep - 1)\n",
		"	if BUG && keep < v.last {\n		keep++\n	}\n	s, err := v.at(keep - 1)\n",
	},
}
