package serverconfig

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/storage/datadir"
)

// volumes are where the images keep their records. The last one is minikafka's own.
var volumes = []string{"/var/lib/kafka/data", "/var/lib/kafka", "/bitnami/kafka/data", "/bitnami/kafka", "/bitnami", "/kafka", "/data"}

// DataDir returns the directory in which the user expects the records: one that the settings name, or else a mounted volume.
// If none can be used, it returns the first one as unusable. It takes log.dirs from the settings, which may be nil.
func (src Source) DataDir(s Settings) (dir, unusable string) {
	for _, place := range slices.Concat(lists.Split(s.take("log.dirs", "log.dir")), src.mountedVolumes()) {
		path := src.Root + place
		if !datadir.IsUsable(path) {
			if !strings.HasPrefix(place, "/tmp/") { // Nobody expects records to last in Kafka's default.
				unusable = cmp.Or(unusable, path)
			}
			continue
		}
		if _, err := datadir.ReadIdentity(path); !errors.Is(err, os.ErrNotExist) {
			return path, "" // An earlier start has chosen it, perhaps before a better place existed.
		}
		dir = cmp.Or(dir, path)
	}
	return dir, unusable
}

// mountedVolumes returns the volumes that are mount points. A directory that merely exists says nothing: the image has /data.
func (src Source) mountedVolumes() []string {
	if !src.Image {
		return nil
	}
	table, _ := os.ReadFile(src.Root + "/proc/self/mounts") // Other systems than Linux have no such volumes.
	var points []string
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 1 {
			points = append(points, fields[1])
		}
	}
	return lists.Filter(volumes, func(dir string) bool { return slices.Contains(points, dir) })
}
