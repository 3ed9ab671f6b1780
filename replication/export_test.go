package replication

// Resting reports whether the replica runs no raft.
func (r *Replica) Resting() bool { return r.resting() }
