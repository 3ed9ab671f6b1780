//go:build unix

package generated

import (
	"context"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/explore/judge"
	"github.com/minikafka/minikafka/server/cluster"
)

// listen opens the service's socket, which no other run can reach.
func (b books) listen() net.Listener {
	_ = os.Remove(b.path("socket")) // that of a killed instance
	return must(net.Listen("unix", b.path("socket")))
}

func (b books) client() *http.Client {
	dial := func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", b.path("socket")) }
	return &http.Client{Transport: &http.Transport{DialContext: dial}}
}

// truth has the outcomes that a run deserves.
type truth map[judge.Outcome]bool

// lacksStep is true of a run in which one value of a running total never arrived, whether or not the last one is right.
const lacksStep judge.Outcome = "lacks a step"

// truthOf compares what the program has promised with what has arrived.
func (s switches) truthOf(c cluster.Cluster, b books) (truth, error) {
	if left, err := s.leavesInput(c); left || err != nil {
		return truth{judge.Unfinished: true}, err
	}
	if s.shape == stateful {
		return s.truthOfState(b.read("applied")), nil
	}
	var output []message
	for _, line := range b.lines("rows") {
		output = append(output, message{value: line})
	}
	records, err := c.Records("out")
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		m := message{key: string(r.Key), value: s.decode(string(r.Value))}
		for _, h := range r.Headers {
			m.header += string(h.Value)
		}
		output = append(output, m)
	}
	if s.shape == aggregate {
		return truthOfTotals(output), nil
	}
	return s.truthOfOrders(output, b), nil
}

func (s switches) truthOfOrders(output []message, b books) truth {
	t := truth{"reordered": s.isReordered(output), "hung": len(b.read("stopped")) > 0}
	for order := 1; order <= orders; order++ {
		// A consumer has committed all its input, and a job has exited with 0.
		promised, allowed := true, 1
		if s.takesCalls() {
			hasRow := s.mistake == refusesRepeat && slices.Contains(b.read("stored"), order)
			promised = hasRow || slices.Contains(b.read("accepted"), order)
			allowed = len(slices.DeleteFunc(b.read("attempts"), func(other int) bool { return other != order }))
		}
		for _, part := range s.parts(order) {
			copies := s.copies(output, order, part)
			t["lost"] = t["lost"] || (promised && copies == 0)
			t["redelivered"] = t["redelivered"] || (copies > allowed && !s.compacted)
		}
	}
	return t
}

// leavesInput reports whether a consumer was stopped before it had committed all its input, as on a very busy machine.
func (s switches) leavesInput(c cluster.Cluster) (bool, error) {
	if s.shape == job || s.takesCalls() {
		return false, nil
	}
	groups, err := c.Groups()
	last := int64(orders)
	if s.mistake == offByOne {
		last--
	}
	for _, g := range groups {
		for _, o := range g.Offsets {
			if o.Topic == "in" && o.Offset == last {
				return false, err
			}
		}
	}
	return true, err
}

func (s switches) copies(output []message, order int, part string) (n int) {
	for _, m := range output {
		if strings.Contains(m.value, part) {
			n += strings.Count(m.key+" "+m.header+" "+m.value, s.token(order))
		}
	}
	return n
}

// isReordered reports whether an order first appears after a later one with the same key.
func (s switches) isReordered(output []message) bool {
	seen, latest := map[int]bool{}, map[string]int{}
	for _, m := range output {
		for order := 1; order <= orders; order++ {
			if m.key == "" || seen[order] || s.copies([]message{m}, order, "") == 0 {
				continue
			}
			if order < latest[m.key] {
				return true
			}
			seen[order] = true
			latest[m.key] = order
		}
	}
	return false
}

func truthOfTotals(output []message) truth {
	last := map[string]int{}
	t := truth{}
	for _, m := range output {
		fields := strings.Fields(strings.TrimSuffix(m.value, "}"))
		total := must(strconv.Atoi(fields[len(fields)-1]))
		t[lacksStep] = t[lacksStep] || total > last[m.key]+1
		last[m.key] = total
	}
	for _, name := range customers {
		t["lost"] = t["lost"] || last[name] < orders/len(customers)
		t["duplicated"] = t["duplicated"] || last[name] > orders/len(customers)
	}
	return t
}
