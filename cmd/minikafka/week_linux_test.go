package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var days = flag.Int("days", 0, "the days of TestWeek, which needs at least 6; make simulate-week sets it")

// A day has this much work.
const (
	dailyTopics  = 50
	dailyRecords = 12_000 // of 1 kB; half of them go to the day's topics
)

// evening is what the process uses at the end of a day.
type evening struct{ diskMB, memoryMB, threads int }

// TestWeek lives through days in short. Each has new topics, deletes those of the day before, and lets retention work,
// while brokers crash and lose power. Disk, memory and threads must level off.
func TestWeek(t *testing.T) {
	if *days < 6 {
		t.Skip("make simulate-week runs this")
	}
	for name, nights := range map[string][]syscall.Signal{"running": nil, "stopped or killed at night": {syscall.SIGINT, syscall.SIGKILL}} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t)
			p.env = []string{"GOGC=100"}
			dir := filepath.Join(p.dir, "data")
			args := []string{
				"--listen", "127.0.0.1:0", "--data-dir", dir, "--log-level", "error", "--set", "log.retention.check.interval.ms=200",
				"--topic", "events:1,retention.bytes=2000000,segment.bytes=1048576",
			}
			s := p.serve(args...)
			var evenings []evening
			for day := range *days {
				s.workADay(day)
				e := s.measure(dir)
				t.Logf("day %d: %3d MB of disk, %3d MB of memory, %2d threads", day+1, e.diskMB, e.memoryMB, e.threads)
				evenings = append(evenings, e)
				if len(nights) > 0 {
					s.signal(nights[day%len(nights)])
					s = p.serve(args...)
				}
			}
			checkLevel(t, evenings)
		})
	}
}

// checkLevel compares the last day with the worst of the first half.
func checkLevel(t *testing.T, evenings []evening) {
	var early evening
	for _, e := range evenings[:(len(evenings)+1)/2] {
		early = evening{max(early.diskMB, e.diskMB), max(early.memoryMB, e.memoryMB), max(early.threads, e.threads)}
	}
	last := evenings[len(evenings)-1]
	if 10*last.diskMB > 12*early.diskMB || 10*last.memoryMB > 15*early.memoryMB || 10*last.threads > 15*early.threads {
		t.Errorf("the last day has %+v, and the first half at most %+v", last, early)
	}
}

func topicsOfDay(day int) (names []string) {
	for i := range dailyTopics {
		names = append(names, fmt.Sprintf("day%d-%d", day, i))
	}
	return names
}

func (s *served) workADay(day int) {
	p, t := s.place, s.place.t
	if day > 0 {
		p.must(slices.Concat([]string{"topics", "delete"}, topicsOfDay(day-1))...)
	}
	topics := topicsOfDay(day)
	p.must(slices.Concat([]string{"topics", "create"}, topics)...)

	ctx, cancel := context.WithTimeout(t.Context(), 10*patience)
	defer cancel()
	cl := kafkaClient(t, s.bootstrap, kgo.MetadataMinAge(20*time.Millisecond), kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer cl.Close()
	if _, _, err := cl.ProducerID(ctx); err != nil { // This release of franz-go gives up if a crash meets that request.
		t.Fatal(err)
	}
	for _, fault := range [][]string{{"crash", "0"}, {"crash", "1"}, {"power-off", "2"}} {
		var records []*kgo.Record
		for i := range dailyRecords / 3 / 2 {
			value := fmt.Appendf(nil, "%1000d", rand.Uint64())
			records = append(records, &kgo.Record{Topic: "events", Value: value}, &kgo.Record{Topic: topics[i%dailyTopics], Value: value})
		}
		var producing sync.WaitGroup
		producing.Go(func() {
			for some := range slices.Chunk(records, 500) {
				if err := cl.ProduceSync(ctx, some...).FirstErr(); err != nil {
					t.Error(err)
				}
			}
		})
		p.must(fault...)
		p.must("restart", fault[1])
		producing.Wait()
		p.must("wait", "healthy")
	}
	if got := strings.Count(p.must("records", topics[0]), "\n"); got != dailyRecords/2/dailyTopics {
		t.Errorf("%s has %d records", topics[0], got)
	}
}

func (s *served) measure(dir string) (e evening) {
	t := s.place.t
	files, err := filepath.Glob(filepath.Join(dir, "*.db"))
	if err != nil {
		t.Fatal(err)
	}
	var blocks int64
	for _, file := range files {
		var stat syscall.Stat_t
		if err := syscall.Stat(file, &stat); err != nil {
			t.Fatal(err)
		}
		blocks += stat.Blocks
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	field := func(name string) (n int) {
		_, rest, _ := strings.Cut(string(status), name)
		if _, err := fmt.Sscan(rest, &n); err != nil {
			t.Fatal(name, err)
		}
		return n
	}
	return evening{diskMB: int(blocks * 512 / 1e6), memoryMB: field("RssAnon:") / 1000, threads: field("Threads:")}
}
