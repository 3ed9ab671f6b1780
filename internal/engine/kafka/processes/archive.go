package processes

import (
	"context"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"time"

	"github.com/minikafka/minikafka/internal/base/paths"
)

// archive is a file with the classes that a broker has loaded (Java's class data sharing). With it, a node starts in half the
// time. It is kept in the user's cache directory, and written by the first broker that runs without it, when that ends.
type archive struct {
	path string // "" if there is nowhere to keep it
	temp string // where a broker of this cluster writes it; "" if it exists
	by   int32  // this broker
}

func (c *Cluster) findArchive() {
	dir, err := os.UserCacheDir()
	if err != nil {
		return
	}
	java, err := filepath.EvalSymlinks(c.java)
	if err != nil {
		return
	}
	jars := paths.Matching(c.config.Jars, "*")
	h := fnv.New64a()
	for _, path := range append(jars, java) {
		if info, err := os.Stat(path); err == nil {
			_, _ = fmt.Fprintln(h, path, info.Size(), info.ModTime()) // never fails
		}
	}
	c.archive.path = filepath.Join(dir, "minikafka", fmt.Sprintf("kafka-%x.jsa", h.Sum64()))
	if os.MkdirAll(filepath.Dir(c.archive.path), 0o755) != nil {
		c.archive.path = ""
	} else if _, err := os.Stat(c.archive.path); err != nil && len(c.config.Brokers) > 0 {
		c.archive.by = c.config.Brokers[0]
		c.archive.temp = fmt.Sprintf("%s.%d", c.archive.path, os.Getpid())
	}
}

// flags are the JVM's flags for a node.
func (a *archive) flags(id int32) []string {
	switch {
	case a.path == "":
		return nil
	case a.temp == "":
		return []string{"-XX:SharedArchiveFile=" + a.path, "-Xlog:cds=off", "-Xlog:cds+dynamic=off"}
	case id == a.by:
		return []string{"-XX:ArchiveClassesAtExit=" + a.temp, "-Xlog:cds=off", "-Xlog:cds+dynamic=off"}
	}
	return nil
}

// writeArchive ends a broker cleanly if that writes the archive.
func (c *Cluster) writeArchive() {
	const within = 30 * time.Second
	if c.archive.temp == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	_ = c.Stop(ctx, c.archive.by) // the broker may be down: then another cluster writes it
	_ = os.Rename(c.archive.temp, c.archive.path)
}
