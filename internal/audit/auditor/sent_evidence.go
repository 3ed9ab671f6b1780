package auditor

import (
	"fmt"
	"hash/maphash"
	"strings"
	"unicode/utf8"

	"github.com/minikafka/minikafka/internal/audit/basis"
	"github.com/minikafka/minikafka/internal/audit/sent"
	"github.com/minikafka/minikafka/log"
)

// This file looks for what explains a finding about an id, and for likely mistakes that are no findings.

const (
	// keysWatched is how many keys of a topic are looked for in other partitions.
	keysWatched = 1 << 12
	// duplicatesCompared is how many duplicated ids have their copies compared.
	duplicatesCompared = 64
)

// storedRecord is a record of a log, with its place.
type storedRecord struct {
	*log.Record
	partition log.PartitionID
	at        position
}

// eachOfClients calls fn for each id in the records that clients have written to some topics since a start.
func eachOfClients(topics []*evidence, start expectationStart, ids *sent.Tally, fn func(sent.Number, storedRecord)) {
	for _, e := range topics {
		for _, p := range e.sortedPartitions() {
			e.scanSince(start, p, func(b *log.Batch, records []log.Record) {
				if e.isSeeded(p, b) {
					return
				}
				for i := range records {
					for _, number := range ids.Find(&records[i]) {
						fn(number, storedRecord{&records[i], p.id, position{b.LeaderEpoch, b.BaseOffset}})
					}
				}
			})
		}
	}
}

// differingCopies continues a cause with two copies of a duplicated id that differ. It returns "" if it finds none.
func (c *sentCheck) differingCopies() (example string) {
	firstCopies := map[sent.Number]string{}
	eachOfClients(c.topics, c.start, c.Tally, func(number sent.Number, r storedRecord) {
		id := &c.IDs[number]
		first, seen := firstCopies[number]
		switch {
		case example != "" || !id.Duplicated():
		case !seen && len(firstCopies) < duplicatesCompared:
			firstCopies[number] = wholeText(r.Record)
		case seen && first != wholeText(r.Record):
			a, b := aroundDifference(first, wholeText(r.Record))
			example = fmt.Sprintf("; the copies of %s differ: `%s` and `%s`", basis.Visible(id.Text, 60), a, b)
		}
	})
	return example
}

// equalCopies returns, for each duplicated id, the largest number of its records that are equal to each other.
func (c *sentCheck) equalCopies() map[sent.Number]int32 {
	type version struct {
		number sent.Number
		hash   uint64
	}
	copies, most := map[version]int32{}, map[sent.Number]int32{}
	eachOfClients(c.topics, c.start, c.Tally, func(number sent.Number, r storedRecord) {
		if c.IDs[number].Duplicated() {
			v := version{number, c.topics[0].exactHash(r.Record)}
			copies[v]++
			most[number] = max(most[number], copies[v])
		}
	})
	return most
}

// wholeText is such as "key=value [header: value]".
func wholeText(r *log.Record) string {
	parts := []string{basis.PartIf(len(r.Key) > 0, string(r.Key)+"=") + string(r.Value)}
	for _, h := range r.Headers {
		parts = append(parts, fmt.Sprintf("[%s: %s]", h.Key, h.Value))
	}
	return strings.Join(parts, " ")
}

// aroundDifference cuts two texts so that they still show where they begin to differ.
func aroundDifference(a, b string) (shortA, shortB string) {
	const width, context = 80, 30
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}
	from := max(same-context, 0)
	for from < same && !utf8.RuneStart(a[from]) {
		from++
	}
	cut := basis.PartIf(from > 0, "…")
	return cut + basis.Visible(a[from:], width), cut + basis.Visible(b[from:], width)
}

// warnOfSeeds warns of a send that counts as arrived only because of the test's own input. It returns its id, or "".
func (c *sentCheck) warnOfSeeds() string {
	if !c.clientsWrite {
		return ""
	}
	for number := range sent.Number(len(c.IDs)) {
		if id := &c.IDs[number]; id.Successes > 0 && !id.FromClient && c.stored(number) > 0 {
			warnIn(c.report.Report, c.topic, fmt.Sprintf(`In %s, only a record that the test itself has produced contains the id "%s". `+
				"If the code under test should have sent one too, that record is lost.", basis.Visible(c.topic, 60), basis.Visible(id.Text, 60)))
			return id.Text
		}
	}
	return ""
}

// keySpread looks for a key that is in two partitions of a topic.
type keySpread struct {
	partitions map[uint64]log.PartitionID // by the hash of a key
	// key is the first one that was found, or "".
	key           string
	first, second int32
}

func (s *keySpread) see(seed maphash.Seed, partition log.PartitionID, records []log.Record) {
	for i := 0; i < len(records) && s.key == ""; i++ {
		key := records[i].Key
		if len(key) == 0 {
			continue
		}
		hash := maphash.Bytes(seed, key)
		earlier, seen := s.partitions[hash]
		switch {
		case !seen && len(s.partitions) < keysWatched:
			s.partitions[hash] = partition
		case seen && earlier.Topic == partition.Topic && earlier != partition:
			s.key = clip(key)
			s.first, s.second = earlier.Partition, partition.Partition
		}
	}
}

func (c *sentCheck) warnOfSpreadKey() {
	if s := c.keys; s.key != "" {
		text := fmt.Sprintf(`The key "%s" is in the partitions %d and %d of %s, so consumers can get its records in any order. `+
			"Choose the partition by a hash of the key. kafka-go does that only with a Balancer such as &kafka.Hash{}.",
			basis.Visible(s.key, 60), s.first, s.second, basis.Visible(c.topic, 60))
		addNote(c.report.Report, basis.Note{Text: text, Topic: c.topic, Kind: basis.SpreadKey})
	}
}
