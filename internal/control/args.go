package control

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// ParseID reads the id of a node.
func ParseID(text string) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 0 || n > math.MaxInt32 {
		return 0, fmt.Errorf("%q is not a broker id", text)
	}
	return int32(n), nil
}

// ParsePartition reads TOPIC/PARTITION.
func ParsePartition(text string) (topic string, partition int32, err error) {
	i := strings.LastIndexByte(text, '/')
	if i < 1 {
		return "", 0, fmt.Errorf("%q: write TOPIC/PARTITION", text)
	}
	n, err := strconv.ParseInt(text[i+1:], 10, 32)
	if err != nil || n < 0 {
		return "", 0, fmt.Errorf("%q: write TOPIC/PARTITION", text)
	}
	return text[:i], int32(n), nil
}

// parseTopicOrPartition reads TOPIC or TOPIC/PARTITION.
func parseTopicOrPartition(text string) (topic string, partitions []int32, err error) {
	if !strings.Contains(text, "/") {
		return text, nil, nil
	}
	topic, p, err := ParsePartition(text)
	if err != nil {
		return "", nil, usageError{err}
	}
	return topic, []int32{p}, nil
}
