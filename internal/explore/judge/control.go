package judge

import (
	"fmt"
	"iter"
	"slices"

	"github.com/minikafka/minikafka/internal/explore/match"
)

// Place is the position of a record. Without a topic it is a call, whose number is the offset.
type Place struct {
	Topic     string `json:"topic,omitempty"`
	Partition int32  `json:"partition,omitempty"`
	Offset    int64  `json:"offset"`
}

// Change is how the input of a control run differs from that of the first run without faults.
type Change struct {
	Withheld []Place `json:"withheld,omitempty"`
	// Repeated records come once more for each time that they are listed. Consecutive ones come again together,
	// as after a restart.
	Repeated []Place `json:"repeated,omitempty"`
	// Late records come once more, after all others.
	Late []Place `json:"late,omitempty"`
	// After is set if the input is unchanged. It names the change of the control run that this one must follow.
	After string `json:"after,omitempty"`
}

// String is equal for equal changes.
func (c Change) String() string { return fmt.Sprint(c.Withheld, c.Repeated, c.Late, c.After) }

func (c Change) places() []Place { return slices.Concat(c.Withheld, c.Repeated, c.Late) }

// Apply returns the input of a control run.
func Apply[T any](c Change, input iter.Seq2[Place, T]) iter.Seq2[Place, T] {
	withheld, repeated, late := tally(c.Withheld), tally(c.Repeated), tally(c.Late)
	return func(yield func(Place, T) bool) {
		kept := map[Place]T{}
		again := func(places ...Place) bool {
			return !slices.ContainsFunc(places, func(p Place) bool {
				record, found := kept[p]
				return found && !yield(p, record)
			})
		}
		for p, record := range input {
			if repeated[p]+late[p] > 0 {
				kept[p] = record
			}
			if withheld[p] == 0 && !yield(p, record) {
				return
			}
			if !again(repeatsAfter(p, repeated)...) {
				return
			}
		}
		again(c.Late...)
	}
}

// repeatsAfter returns the records that come again after one, if that ends a series of repeated records.
func repeatsAfter(last Place, repeated map[Place]int) (again []Place) {
	plus := func(offsets int64) Place { return Place{last.Topic, last.Partition, last.Offset + offsets} }
	if repeated[plus(1)] > 0 {
		return nil
	}
	for back := int64(0); repeated[plus(-back)] > 0; back++ {
		again = append(again, slices.Repeat([]Place{plus(-back)}, repeated[plus(-back)])...)
	}
	slices.Reverse(again)
	return again
}

func tally(places []Place) map[Place]int {
	counts := map[Place]int{}
	for _, p := range places {
		counts[p]++
	}
	return counts
}

// Control is a run without faults whose input was changed.
type Control struct {
	Change  Change                   `json:"change"`
	Outputs map[string]match.Records `json:"outputs"`
}

// Controls returns the control run for a change, or nil if there is none.
type Controls func(Change) *Control

// noControls is the [Controls] of a program that cannot be run again.
func noControls(Change) *Control { return nil }

// input is a call or a record of --input or --setup, which a control run can withhold or repeat.
type input struct {
	Place
	item   match.Item
	record match.Record
}

// inputs returns them in the order of their items.
func (n *Normal) inputs() (all []input) {
	var it match.Item
	for _, s := range n.sources() {
		for _, r := range s.Records.All() {
			if n.isChangeable(s) {
				all = append(all, input{Place{s.Topic, r.Partition, r.Offset}, it, r})
			}
			it++
		}
	}
	return all
}

// HasControls reports whether the input can be changed for a control run, and some is left if one record is withheld.
func (n *Normal) HasControls() bool {
	changeable := 0
	for _, s := range n.sources() {
		if n.isChangeable(s) {
			changeable += s.Records.Len()
		}
	}
	return changeable > 1
}

func (n *Normal) isChangeable(s match.Source) bool { return s.Topic == "" || n.Sources[s.Topic].Fed }
