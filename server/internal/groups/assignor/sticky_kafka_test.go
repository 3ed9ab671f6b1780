package assignor_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/internal/groups/assignor"
)

// stickyCase is a streams group with the assignments of the StickyTaskAssignor of Kafka 4.4.0.
// Tasks are written as subtopology_partition.
type stickyCase struct {
	Standbys        int
	Tasks, Stateful []string
	Members         []struct {
		ID, ProcessID           string
		Active, Standby         []string
		Offsets                 map[string]int64
		NextActive, NextStandby []string
	}
}

// TestStickyIsKafkas compares the assignor with Kafka's own class for random groups.
func TestStickyIsKafkas(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile(filepath.Join("testdata", "sticky.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for n, line := range bytes.Split(bytes.TrimSpace(data), []byte("\n")) {
		var c stickyCase
		if err := json.Unmarshal(line, &c); err != nil {
			t.Fatal(err)
		}
		var members []assignor.StreamsMember
		for _, m := range c.Members {
			offsets := map[assignor.Task]int64{}
			for name, offset := range m.Offsets {
				offsets[task(name)] = offset
			}
			members = append(members, assignor.StreamsMember{
				ID: m.ID, ProcessID: m.ProcessID, Tasks: assignor.Tasks{Active: tasks(m.Active), Standby: tasks(m.Standby)}, Offsets: offsets,
			})
		}
		got := assignor.Sticky{Standbys: c.Standbys}.Assign(members, tasks(c.Tasks), tasks(c.Stateful))
		for _, m := range c.Members {
			if r := got[m.ID]; !slices.Equal(names(r.Active), m.NextActive) || !slices.Equal(names(r.Standby), m.NextStandby) {
				t.Errorf("line %d, member %s: %v, want active %v and standby %v", n+1, m.ID, r, m.NextActive, m.NextStandby)
			}
		}
	}
}

func task(name string) assignor.Task {
	subtopology, partition, _ := strings.Cut(name, "_")
	n, _ := strconv.Atoi(partition)
	return assignor.Task{Subtopology: subtopology, Partition: int32(n)}
}

func tasks(names []string) []assignor.Task {
	var all []assignor.Task
	for _, n := range names {
		all = append(all, task(n))
	}
	return all
}

func names(tasks []assignor.Task) []string {
	all := []string{}
	for _, t := range tasks {
		all = append(all, t.Subtopology+"_"+strconv.Itoa(int(t.Partition)))
	}
	slices.Sort(all)
	return all
}
