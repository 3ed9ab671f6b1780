package datadir

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"sync"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/storage/boltfile"
)

const (
	commitsFile = "commits"
	lineBytes   = 64
)

// commits is a file with a line for each node: the number of its last commit. A node's file
// with a lower number is an older copy.
//
// A line is written after its commit and never synced, so a power cut can only make it too low.
// That does no harm, and neither does a damaged or missing line.
type commits struct {
	file *os.File

	mu    sync.Mutex // guards the following
	names []string   // of the nodes' files, by line
	last  map[string]uint64
}

func line(name string, number uint64) []byte {
	text := fmt.Appendf(nil, "%-33s %20d", name, number)
	return fmt.Appendf(text, " %08x\n", crc32.ChecksumIEEE(text))
}

func readCommits(path string) *commits {
	c := &commits{last: map[string]uint64{}}
	all, _ := limits.ReadSmallFile(path)
	for text := range slices.Chunk(all, lineBytes) {
		var name string
		var number uint64
		if _, _ = fmt.Sscan(string(text), &name, &number); slices.Equal(text, line(name, number)) {
			c.last[name] = number
		}
		c.names = append(c.names, name)
	}
	return c
}

func (c *commits) open(path string) (err error) {
	c.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	return err
}

func (c *commits) get(name string) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last[name]
}

func (c *commits) set(name string, number uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.names, name) {
		c.names = append(c.names, name)
	}
	c.last[name] = number
	_, _ = c.file.WriteAt(line(name, number), int64(slices.Index(c.names, name))*lineBytes)
}

// Commits returns how a node's file commits until it is closed. failed gets the first error.
func (d *Dir) Commits(name string, failed func(error)) *boltfile.Commits {
	var created, failing sync.Once
	done := func(number uint64, err error) {
		if err != nil {
			failing.Do(func() { failed(err) })
			return
		}
		if d.options.SafeCommits {
			created.Do(d.sync)
		}
		d.commits.set(name, number)
	}
	return &boltfile.Commits{
		Safe: d.options.SafeCommits, After: d.commits.get(name), Done: done,
		Copy: d.copyPath(name), CopyFailed: d.abandonCopy,
	}
}
