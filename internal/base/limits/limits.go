// Package limits has the largest inputs that minikafka accepts, and reads inputs without exceeding them.
// docs/reference/DATA.md lists the limits for users.
package limits

import (
	"errors"
	"fmt"
	"io"
	"os"
)

const (
	// Brokers limits a cluster. Each node reserves 1 GiB of address space, and the nodes' messages grow with the square of
	// their number.
	Brokers = 500
	// Controllers limits a cluster for the same reasons.
	Controllers = 100
	// NewPartitions limits the partitions that one request creates, as in Kafka (RCM.MAX_PARTITIONS_PER_BATCH).
	NewPartitions = 10_000
	// SmallFileBytes limits a file with keys, certificates, a token or a few facts. All public authorities take 0.2 MiB.
	SmallFileBytes = 16 << 20
	// RecordsBytes limits an input with records that is held in memory: a fixture or a saved run.
	RecordsBytes = 1 << 30
	// RequestBytes limits a request to the control socket. Decoding it takes several times as much.
	RequestBytes = 256 << 20
)

// ErrTooLarge is an input that exceeds its limit.
var ErrTooLarge = errors.New("too large")

// TooLarge returns an [ErrTooLarge] that names the input and its limit.
func TooLarge(input string, maxBytes int) error {
	return fmt.Errorf("%s is %w (the limit is %d MiB)", input, ErrTooLarge, maxBytes>>20)
}

// ReadSmallFile is [os.ReadFile] for a file, pipe or device of up to [SmallFileBytes].
func ReadSmallFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, SmallFileBytes+1))
	if len(data) > SmallFileBytes {
		return nil, fmt.Errorf("%w: check that it is the right file", TooLarge(path, SmallFileBytes))
	}
	return data, err
}
