// Package storage holds no code. Its folders keep the files of a cluster safe: boltfile guards one bbolt file, and datadir
// checks and repairs a data directory before any node starts.
//
// They may import base and the packages that define what is stored: log, election and internal/protocol/configs.
package storage
