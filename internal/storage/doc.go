// Package storage holds no code. Its folders keep the files of a cluster safe: boltfile guards one bbolt file, and datadir
// checks and repairs a data directory before any node starts.
//
// Packages log and election import boltfile, while datadir imports them, because they define what is stored.
package storage
