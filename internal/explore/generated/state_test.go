//go:build unix

package generated

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// The kinds of state that the shape stateful keeps in its rows.
const (
	upserts  = "upserts"  // the last three orders replace the status of the first three
	deletes  = "deletes"  // or they delete their rows
	filledIn = "filled"   // or they fill in a time
	rising   = "rising"   // the revenue of each customer
	falling  = "falling"  // their credit
	floats   = "floats"   // a revenue that a new instance sums up in another order
	windows  = "windows"  // the count and the revenue of each five minutes
	numbered = "numbered" // a row for each order, with an automatic id
)

var (
	states = []string{upserts, deletes, filledIn, rising, falling, floats, windows, numbered}
	// prices are those of the orders. Two are equal, and one is the sum of two others.
	prices = [orders + 1]float64{1: 2, 2: 5, 3: 7, 4: 2, 5: 30, 6: 11}
)

func (s switches) updatesRows() bool {
	return s.state == upserts || s.state == deletes || s.state == filledIn
}

// plantsInState returns the mistakes that a kind of state can have. COMMIT stands for one of its commits.
func (s switches) plantsInState() []plant {
	all := []plant{{promisesEarly, "kill-before-answer@COMMIT", "lost", judge.EarlyCommit}}
	switch {
	case s.updatesRows():
		return all
	case s.state == numbered:
		return append(all, plant{countsAgain, "kill-before-write@COMMIT", "redelivered", judge.DeliveredAgain})
	case s.state == rising:
		all = append(all, plant{forgets, "kill-before-answer@OffsetCommit#3", "lost", judge.StateInMemory})
	}
	return append(all, plant{countsAgain, "kill-before-write@COMMIT", "duplicated", judge.AppliedTwice})
}

// chooseState sets the switches of the shape stateful.
func (s *switches) chooseState(random *rand.Rand) {
	s.state = states[random.IntN(len(states))]
	s.encoding = []string{plain, noisy, numeric}[random.IntN(3)]
	possible := s.plantsInState()
	s.plant = possible[random.IntN(len(possible))]
	if random.IntN(3) == 0 {
		s.mistake = none
	}
	commit := 2 + random.IntN(4)
	if s.updatesRows() { // a later update would make up for a lost insert
		commit = 4 + random.IntN(2)
	}
	others := []string{"kill-before-write@OffsetCommit#2", "kill-before-answer@OffsetCommit#3", "deploy@work"}
	if s.mistake == forgets { // it must write each row again
		others = others[1:2]
	}
	s.runs = slices.Compact([]string{strings.Replace(s.accident, "COMMIT", fmt.Sprint("OffsetCommit#", commit), 1), others[random.IntN(len(others))]})
}

func (s switches) price(order int) float64 {
	if s.state == floats {
		return prices[order] * 1.1
	}
	return prices[order]
}

// rowOf returns the key of the row that an order writes.
func (s switches) rowOf(order int) string {
	switch {
	case s.updatesRows():
		return s.id(1 + (order-1)%(orders/2))
	case s.state == windows:
		return fmt.Sprintf("2026-05-04T08:%02d:00Z", 5*((order-1)/2))
	case s.state == numbered:
		return s.id(order)
	case s.encoding == numeric:
		return fmt.Sprint(1 + order%len(customers))
	}
	return customerOf(order)
}

// rowsAfter returns the cells of the rows after some orders.
func (s switches) rowsAfter(applied []int, now string) (rows [][]any) {
	table := map[string][]any{}
	counts, sums := map[string]int{}, map[string]float64{}
	for i, order := range applied {
		key, isUpdate := s.rowOf(order), order > orders/2
		counts[key]++
		sums[key] += s.price(order)
		switch {
		case s.state == numbered:
			rows = append(rows, []any{i + 1, key, customerOf(order), s.price(order)})
		case s.state == deletes && isUpdate && order < orders:
			delete(table, key)
		case s.state == filledIn && isUpdate:
			table[key] = []any{key, now, now}
		case s.state == filledIn:
			table[key] = []any{key, now, nil}
		case s.updatesRows():
			table[key] = []any{key, map[bool]string{false: "new", true: "paid"}[isUpdate]}
		case s.state == falling:
			table[key] = []any{key, 20 - sums[key]}
		case s.state == windows:
			table[key] = []any{counts[key], sums[key], key}
		default:
			table[key] = []any{key, sums[key]}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(table)) {
		rows = append(rows, table[key])
	}
	return rows
}

// line prints a row as a database would, or as JSON with a random id and a time.
func (s switches) line(row []any, now string) string {
	var cells []string
	for i, cell := range row {
		switch {
		case s.encoding == noisy && cell == nil:
			cells = append(cells, fmt.Sprintf(`"c%d":null`, i))
		case s.encoding == noisy:
			cells = append(cells, fmt.Sprintf(`"c%d":%#v`, i, cell))
		case cell == nil:
			cells = append(cells, "")
		default:
			cells = append(cells, fmt.Sprint(cell))
		}
	}
	if s.encoding == noisy {
		return fmt.Sprintf(`{"etag":"e%016x",%s,"updated":%q}`, rand.Uint64(), strings.Join(cells, ","), now)
	}
	return strings.Join(cells, "|")
}

// restore begins an instance of the shape stateful.
func (p *program) restore() {
	p.restarted = len(p.books.read("applied")) > 0
	if p.mistake == forgets {
		must(0, os.WriteFile(p.books.path("applied"), nil, 0o600))
	}
}

// apply adds an order to the state, and replaces the file of rows.
func (p *program) apply(order int) {
	if p.mistake == countsAgain || p.updatesRows() || !slices.Contains(p.books.read("applied"), order) {
		p.books.write("applied", order)
	}
	applied := p.books.read("applied")
	if p.state == floats && p.restarted {
		slices.Reverse(applied)
	}
	now := time.Now().Format(time.RFC3339Nano)
	var lines []string
	for _, row := range p.rowsAfter(applied, now) {
		lines = append(lines, p.line(row, now))
	}
	p.books.replaceRows(lines)
}

// truthOfState says whether the rows show that orders were lost, or applied twice.
func (s switches) truthOfState(applied []int) truth {
	once := slices.Compact(slices.Sorted(slices.Values(applied)))
	differ := func(a, b []int) bool { return fmt.Sprint(s.rowsAfter(a, "now")) != fmt.Sprint(s.rowsAfter(b, "now")) }
	t := truth{"lost": differ(once, []int{1, 2, 3, 4, 5, 6})}
	if s.state == numbered {
		t["redelivered"] = differ(applied, once)
	} else {
		t["duplicated"] = differ(applied, once)
	}
	return t
}
