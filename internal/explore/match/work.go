package match

import (
	"fmt"
	"slices"
	"sync"
)

// Item numbers a work item. The records of the sources come first, in their order. A higher number, minus [Work.Len], is
// the index of a record of one output that no call and no input record explains, such as those of a job.
type Item int32

// NoItem stands for work that cannot be named.
const NoItem Item = -1

// Source is an input topic. Without a topic, it is the calls, each with its command line as the value.
type Source struct {
	Topic   string
	Records Records
}

// Work is the calls and the input records of the first run without faults.
type Work struct {
	sources []Source
	// keptWords is itemWords. It is large, and only a run with a difference needs it after learning.
	keptWords func() index
}

// NewWork returns the work in some sources.
func NewWork(sources ...Source) *Work {
	w := &Work{sources: sources}
	w.keptWords = sync.OnceValue(w.itemWords)
	return w
}

// Len returns the number of calls and input records.
func (w *Work) Len() (n int) {
	for _, s := range w.sources {
		n += s.Records.Len()
	}
	return n
}

// find returns the source of a call or an input record, and its index there. For other items, it returns nil.
func (w *Work) find(it Item) (*Source, int) {
	i := int(it)
	for k, s := range w.sources {
		if 0 <= i && i < s.Records.Len() {
			return &w.sources[k], i
		}
		i -= s.Records.Len()
	}
	return nil, 0
}

// Has reports whether an item is a call or an input record.
func (w *Work) Has(it Item) bool { return 0 <= it && int(it) < w.Len() }

// Topic returns the topic of an input record, and "" for other items.
func (w *Work) Topic(it Item) string {
	s, _ := w.find(it)
	if s == nil {
		return ""
	}
	return s.Topic
}

// Name says which call or input record an item is, or returns "". It quotes an input record.
func (w *Work) Name(it Item) string {
	if s, i := w.find(it); s != nil && s.Topic != "" {
		return w.Place(it) + ": " + s.Records.At(i).Quote()
	}
	return w.Place(it)
}

// Place is [Work.Name] without the contents.
func (w *Work) Place(it Item) string {
	s, i := w.find(it)
	switch {
	case s == nil:
		return ""
	case s.Topic == "":
		return fmt.Sprint("call ", i+1)
	}
	r := s.Records.At(i)
	return fmt.Sprintf("%s/%d, offset %d", s.Topic, r.Partition, r.Offset)
}

// All yields the calls and the input records.
func (w *Work) All(yield func(Item, Record) bool) {
	var it Item
	for _, s := range w.sources {
		for _, r := range s.Records.All() {
			if !yield(it, r) {
				return
			}
			it++
		}
	}
}

// itemWords returns the words that only one item of a source has. A word of two sources goes to the first.
func (w *Work) itemWords() (all index) {
	var first Item
	for _, s := range w.sources {
		own := uniqueWords(s.Records, first)
		own.keep(func(i int) bool { return !all.has(own[i].hash) })
		all = append(own, all...)
		all.sort()
		first += Item(s.Records.Len())
	}
	return all
}

// uniqueWords returns the words that only one of some records has. The records are items, from first on.
func uniqueWords(records Records, first Item) index {
	own := make(index, 0, records.Len()+1)
	var words []word
	for i, r := range records.All() {
		words = r.words(words[:0])
		for _, x := range words {
			own.add(fingerprint{hash: x.bare, item: first + Item(i)})
			if x.hash != x.bare {
				own.add(fingerprint{hash: x.hash, item: first + Item(i)})
			}
		}
	}
	own.tidy()
	own.keep(func(i int) bool { return own[i].item != NoItem })
	return own
}

// fingerprintOf returns the fingerprint that a word of some record would be, if it is among these unique words.
func (x index) fingerprintOf(w word) (s fingerprint, found bool) {
	s = fingerprint{hash: w.hash, rank: weakNumber}
	hasLabel := w.hash != w.bare
	i, found := x.find(w.hash)
	switch {
	case hasLabel && !found:
		i, found = x.find(w.bare)
	case hasLabel:
		s.rank = labeledNumber
	case !w.number:
		s.rank = plainWord
	}
	if found {
		s.item = x[i].item
	}
	return s, found
}

// mentions returns the calls and input records that a record of some topic names, in any format. Outside an item's own
// topic, a short word between spaces may be part of any sentence, and a number may count anything.
func (w *Work) mentions(topic string, r Record) (items []Item) {
	for _, x := range r.words(nil) {
		s, found := w.keptWords().fingerprintOf(x)
		if !found || slices.Contains(items, s.item) {
			continue
		}
		text, end := r.field(x.field), x.at+len(x.text)
		betweenSpaces := x.at > 0 && text[x.at-1] == ' ' && end < len(text) && text[end] == ' '
		byChance := (betweenSpaces && len(x.text) < shortWord) || (s.rank == weakNumber && x.text != text)
		if !byChance || w.Topic(s.item) == topic {
			items = append(items, s.item)
		}
	}
	return items
}
