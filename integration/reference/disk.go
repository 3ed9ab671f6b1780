package reference

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/minikafka/minikafka/internal/base/notify"
)

// FailDisk takes a node's data away: files that are open still work, and no other can be opened or created. A partition that
// needs a new segment fails, and with its only log directory the node ends, as it does when it next writes a checkpoint.
func (c *Cluster) FailDisk(id int32) error {
	if err := os.Rename(c.file(id, "data"), c.file(id, "lost")); err != nil {
		return fmt.Errorf("reference: %w", err)
	}
	return os.WriteFile(c.file(id, "data"), nil, 0o644)
}

// MendDisk waits until the node has ended for its lack of data, and gives it back.
func (c *Cluster) MendDisk(ctx context.Context, id int32) error {
	for c.Err(id) == nil {
		if !notify.Sleep(ctx, 50*time.Millisecond) {
			return fmt.Errorf("reference: node %d continues without its disk: %w", id, ctx.Err())
		}
	}
	if err := os.Remove(c.file(id, "data")); err != nil {
		return fmt.Errorf("reference: %w", err)
	}
	return os.Rename(c.file(id, "lost"), c.file(id, "data"))
}

// file returns a path in the directory of a node.
func (c *Cluster) file(id int32, name string) string {
	return filepath.Join(c.dir, fmt.Sprint(id), name)
}
