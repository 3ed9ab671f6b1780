package boltfile

// Memory is the type of two deprecated options, which have no effect.
type Memory struct{}
