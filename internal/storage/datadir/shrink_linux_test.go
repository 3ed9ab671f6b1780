package datadir_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// onSmallDisk runs the test in a child process that has a file system of its own. It returns the
// directory of that file system in the child, and "" in the parent.
func onSmallDisk(t *testing.T, size string) string {
	if *childDir != "" {
		if err := unix.Mount("none", *childDir, "tmpfs", 0, "size="+size); err != nil {
			t.Skip("cannot mount a file system: ", err)
		}
		return *childDir
	}
	var out bytes.Buffer
	cmd := child(t, t.TempDir())
	cmd.Args = append(cmd.Args, "-test.v")
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNS,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	if err := cmd.Start(); err != nil {
		t.Skip("cannot create a namespace: ", err)
	}
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v: %s", err, &out)
	}
	if bytes.Contains(out.Bytes(), []byte("--- SKIP")) {
		t.Skip(&out)
	}
	return ""
}

func freeBytes(t *testing.T, disk string) int64 {
	t.Helper()
	var fs unix.Statfs_t
	must(t, unix.Statfs(disk, &fs))
	return int64(fs.Bavail) * int64(os.Getpagesize())
}

// fillDisk takes all room that is left.
func fillDisk(t *testing.T, disk string) {
	t.Helper()
	f, err := os.CreateTemp(disk, "filler")
	must(t, err)
	if _, err := f.Write(make([]byte, freeBytes(t, disk)+1)); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("the disk is not full: %v", err)
	}
	must(t, f.Close())
}

// The live data is larger than the deleted data, so there is never room for a copy of a file.
func TestAFullDiskGetsTheSpaceOfDeletedData(t *testing.T) {
	t.Parallel()
	disk := onSmallDisk(t, "32m")
	if disk == "" {
		return
	}
	const liveRecords = 2 * bigRecords
	o := options(filepath.Join(disk, "data"))
	o.Brokers, o.Topics = 1, []cluster.Topic{{Name: "live", Partitions: 1}}
	value := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, bigRecordBytes) }
	c := start(t, o)
	for i := range liveRecords {
		_, err := c.Produce("live", 0, cluster.Record{Value: value(i)})
		must(t, err)
	}
	// In the second round the file has holes.
	for round := range 2 {
		fillBig(t, c)
		must(t, c.Close())
		fillDisk(t, disk)

		c = start(t, o) // the user can start to delete a topic
		deleteBig(t, c)
		must(t, c.Close())
		fillDisk(t, disk)

		c = start(t, o)
		if free := freeBytes(t, disk); free < bigRecords*bigRecordBytes/4 {
			t.Fatalf("round %d: only %d bytes are free", round, free)
		}
		records, err := c.Records("live")
		if err != nil || len(records) != liveRecords {
			t.Fatalf("round %d: %d records, %v", round, len(records), err)
		}
		for i, r := range records {
			if !bytes.Equal(r.Value, value(i)) {
				t.Fatalf("round %d: record %d has changed", round, i)
			}
		}
		fillers, err := filepath.Glob(filepath.Join(disk, "filler*"))
		must(t, err)
		for _, filler := range fillers {
			must(t, os.Remove(filler))
		}
	}
}

func TestADiskWithRoomGetsFewHoles(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		records         string // k is kept, and d is deleted
		replaced, holes bool
	}{
		"most of the file": {records: "kdddddddddk", replaced: true},
		"small parts":      {records: strings.Repeat("kkkkkkkd", 8)},
		"one large part":   {records: strings.Repeat("k", 56) + "ddddddddk", holes: true},
	} {
		t.Run(name, func(t *testing.T) {
			o := options(t.TempDir())
			o.Brokers = 1
			o.Topics = []cluster.Topic{{Name: "k", Partitions: 1}, {Name: "d", Partitions: 1}}
			c := start(t, o)
			for _, topic := range test.records {
				_, err := c.Produce(string(topic), 0, cluster.Record{Value: make([]byte, bigRecordBytes)})
				must(t, err)
			}
			must(t, c.DeleteTopic("d"), c.Close())
			original, err := os.Open(filepath.Join(o.DataDir, datadir.BrokerFile(0)))
			must(t, err)
			defer original.Close()

			var before, after unix.Stat_t
			must(t, unix.Fstat(int(original.Fd()), &before), start(t, o).Close(), unix.Fstat(int(original.Fd()), &after))
			freed := (before.Blocks - after.Blocks) * 512
			if (after.Nlink == 0) != test.replaced || (freed >= bigRecordBytes) != test.holes {
				t.Errorf("the original file has %d names, and %d bytes of it were freed", after.Nlink, freed)
			}
		})
	}
}
