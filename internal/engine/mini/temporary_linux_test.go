package mini_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/cluster"
)

const halfMiB = 512 << 10

func inMemory(path string) bool {
	var fs unix.Statfs_t
	return unix.Statfs(path, &fs) != nil || fs.Type == unix.TMPFS_MAGIC
}

func TestTemporaryFilesAreOnADisk(t *testing.T) {
	if inMemory("/var/tmp") || unix.Access("/var/tmp", unix.W_OK) != nil {
		t.Skip("/var/tmp is not a directory on a disk that the test may write to")
	}
	for _, tmpdir := range []string{"/dev/shm", filepath.Join(t.TempDir(), "missing")} {
		for _, named := range []bool{false, true} {
			t.Setenv("TMPDIR", tmpdir)
			c := minikafka.Start(t, func(o *cluster.Options) { o.OnDisk = named })
			files := openFiles(c.Unchecked())
			c.Close()
			if len(files) == 0 {
				t.Errorf("TMPDIR=%s: no files are open", tmpdir)
			}
			for _, file := range files {
				// A file without a name cannot stay behind when the process is killed.
				if !strings.HasPrefix(file, "/var/tmp/") || strings.HasSuffix(file, " (deleted)") == named {
					t.Errorf("TMPDIR=%s, OnDisk=%v: the cluster uses %s", tmpdir, named, file)
				}
			}
		}
	}
}

// BenchmarkFiveGigabytes writes 5 GB to three replicas, and needs 15 GB of disk. The peak is that of the process's
// own memory. The page cache of its files does not count: Linux takes it back.
func BenchmarkFiveGigabytes(b *testing.B) {
	anonymous := regexp.MustCompile(`RssAnon:\s*(\d+) kB`)
	var peak int64
	for b.Loop() {
		c := minikafka.Start(b, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.KafkaTimings())
		record := minikafka.Record{Value: make([]byte, halfMiB)}
		for i := range 5_000_000_000 / halfMiB {
			c.Produce("orders", 0, record)
			if i%8 == 0 {
				status, _ := os.ReadFile("/proc/self/status")
				kB, _ := strconv.ParseInt(string(anonymous.FindSubmatch(status)[1]), 10, 64)
				peak = max(peak, kB>>10)
			}
		}
		c.Close()
	}
	b.ReportMetric(float64(peak), "peak-MiB")
}
