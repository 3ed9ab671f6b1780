package log

import (
	"errors"

	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

// Errors of this package. They are wrapped with the partition and the details;
// server/broker maps them to Kafka's codes.
var (
	ErrNotFound         = errors.New("log: no such entry")
	ErrClosed           = errors.New("log: file is closed")
	ErrOffsetOutOfRange = errors.New("log: offset out of range")
	ErrHole             = errors.New("log: entry does not follow the log end")
	ErrFormat           = errors.New("log: file has an unknown format")
	ErrInUse            = errors.New("log: file is in use by another process")
	ErrCorruptFile      = boltfile.ErrDamaged
	ErrDisk             = errors.New("log: the disk has failed")
)
