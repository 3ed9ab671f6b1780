//go:build unix

package generated

import (
	"compress/zlib"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// The shapes.
const (
	job       = "job"       // sends its orders, and keeps its position in a file
	service   = "service"   // sends an order for each HTTP call
	outbox    = "outbox"    // stores an order for each HTTP call, and relays it later
	pipe      = "pipe"      // topic to topic
	table     = "table"     // topic to a file of rows with serial ids
	batches   = "batches"   // packs the orders of a poll into records
	fanOut    = "fan-out"   // writes an invoice and a mail for each order
	filter    = "filter"    // leaves out every third order
	join      = "join"      // adds the customer's city from a second topic
	aggregate = "aggregate" // counts the orders of each customer
	retry     = "retry"     // sends an order that has failed to a topic that it reads too
	stateful  = "stateful"  // updates rows in a file (state_test.go)
)

// The encodings.
const (
	plain      = "plain"
	noisy      = "json" // with a random id, a time, and the number of the attempt
	avro       = "avro"
	inKey      = "key"
	inHeader   = "header"
	numeric    = "numeric"    // the id is a small number
	hashed     = "hashed"     // the output has only a hash of the id
	compressed = "compressed" // JSON that no word can be seen in
)

// The mistakes.
const (
	none          = "none"
	ignoresError  = "ignores-error"
	promisesEarly = "promises-early"
	marksEarly    = "marks-early" // notes an order as done before it is, and skips those that are noted
	dropsRetry    = "drops-retry"
	offByOne      = "off-by-one"
	overtakes     = "overtakes" // sends an order that has failed again after the next ones
	countsAgain   = "counts-again"
	writesTwice   = "dual-write"     // stores an order and then sends it, but not if it is stored already
	refusesRepeat = "refuses-repeat" // the same, but it reports an error for an order that is stored already
	stopsRelay    = "stops-relay"    // sends nothing more after a failure, until its next start
	forgets       = "forgets"        // keeps its totals only in memory
)

const orders = 6

var (
	shapes    = []string{job, service, pipe, table, batches, fanOut, filter, join, aggregate, retry, outbox, stateful, stateful, stateful, stateful, stateful}
	encodings = []string{plain, noisy, avro, inKey, inHeader, numeric, hashed, compressed}
	customers = []string{"ann", "bob"}
	cities    = map[string]string{"ann": "oslo", "bob": "rome"}
)

// plant is a mistake, an accident that shows it, and the finding that the user should get.
type plant struct {
	mistake, accident string
	outcome           judge.Outcome
	cause             judge.Cause
}

// plants returns the mistakes that a shape can have. POINT stands for a record of its output.
func plants(shape string) []plant {
	const refusal, kill = "write-refused@POINT", "kill-while-sending@POINT"
	repeats := plant{offByOne, "deploy@POINT", "redelivered", judge.OffByOne}
	switch shape {
	case job:
		return []plant{
			{ignoresError, refusal, "lost", judge.IgnoredError},
			{promisesEarly, kill, "lost", judge.MarkedAsSent},
			{overtakes, refusal, "reordered", judge.Overtaken},
		}
	case service:
		return []plant{
			{ignoresError, refusal, "lost", judge.AnswerAfterError},
			{promisesEarly, kill, "lost", judge.EarlyAnswer},
			{writesTwice, kill, "lost", judge.HalfDone},
			{refusesRepeat, kill, "lost", judge.HalfDone},
		}
	case outbox:
		return []plant{{promisesEarly, kill, "lost", judge.MarkedAsSent}, {stopsRelay, refusal, "hung", judge.Stuck}}
	case table:
		repeats.accident = "deploy@work"
		return []plant{{promisesEarly, "kill-before-answer@OffsetCommit#2", "lost", judge.EarlyCommit}, repeats}
	case aggregate:
		return []plant{{countsAgain, kill, "duplicated", judge.AppliedTwice}, {promisesEarly, "kill-before-answer@OffsetCommit#2", "lost", judge.EarlyCommit}}
	case retry:
		return []plant{{dropsRetry, refusal, "lost", judge.DroppedRetry}}
	}
	all := []plant{
		{ignoresError, refusal, "lost", judge.CommitAfterError},
		{promisesEarly, kill, "lost", judge.EarlyCommit},
		{marksEarly, kill, "lost", judge.TakenForDone},
		repeats,
	}
	if shape == pipe {
		all = append(all, plant{overtakes, refusal, "reordered", judge.Overtaken})
	}
	return all
}

// switches are what a seed has chosen.
type switches struct {
	shape, encoding string
	plant
	// keyed gives records their customer as the key, and compacted makes the output a compacted topic.
	keyed, compacted bool
	// state is the kind of state of the shape stateful.
	state string
	runs  []string
}

func choose(seed uint64) switches {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(list []string) string { return list[random.IntN(len(list))] }
	s := switches{shape: shapes[seed%uint64(len(shapes))], encoding: pick(encodings), keyed: random.IntN(2) == 0}
	if s.shape == stateful {
		s.chooseState(random)
		return s
	}
	possible := plants(s.shape)
	s.plant = possible[random.IntN(len(possible))]
	if random.IntN(3) == 0 { // a correct program meets the same accident
		s.mistake = none
	}
	s.compacted = random.IntN(2) == 0 && (s.shape == aggregate || (s.encoding == inKey && s.shape != fanOut))
	s.keyed = s.keyed || s.mistake == overtakes || s.shape == aggregate
	for !s.fits() {
		s.encoding = pick(encodings)
		s.compacted = false
	}
	others := []string{"write-refused@POINT", "kill-while-sending@POINT", "no-leader@POINT", "crash-before-answer@POINT"}
	switch s.shape {
	case table:
		others = []string{"kill-before-write@OffsetCommit#2", "kill-before-answer@OffsetCommit#3", "deploy@work"}
	case job:
	case service, outbox:
		others = append(others, "deploy@POINT")
	default:
		others = append(others, "deploy@POINT", "kill-before-answer@POINT", "kill-before-write@OffsetCommit#2")
	}
	point := fmt.Sprint("out/0#", 2+random.IntN(2))
	for _, name := range slices.Compact([]string{s.accident, pick(others)}) {
		s.runs = append(s.runs, strings.Replace(name, "POINT", point, 1))
	}
	return s
}

func (s switches) takesCalls() bool { return s.shape == service || s.shape == outbox }

// fits reports whether the shape can have the encoding.
func (s switches) fits() bool {
	switch s.encoding {
	case inKey:
		return s.shape != table && s.shape != batches && s.shape != aggregate && s.mistake != overtakes
	case compressed:
		return s.shape == service || (s.shape == job && s.mistake != overtakes)
	case inHeader, avro:
		return s.shape != table && s.shape != aggregate
	}
	return true
}

// mayBeUnclear reports whether "could not tell" is an honest verdict: no word of the output can only be the id of an order,
// and no control run can explain it.
func (s switches) mayBeUnclear() bool {
	return s.shape != stateful && (s.encoding == hashed || s.encoding == compressed || s.encoding == numeric)
}

func (s switches) String() string {
	return fmt.Sprintf("%s, %s, %s, keyed %v, compacted %v", strings.TrimSpace(s.shape+" "+s.state), s.encoding, s.mistake, s.keyed, s.compacted)
}

// id returns that of the order with a number, from 1.
func (s switches) id(order int) string {
	if s.encoding == numeric {
		return fmt.Sprint(order)
	}
	return fmt.Sprint("o-", 100+order)
}

func customerOf(order int) string { return customers[order%len(customers)] }

// parts returns the records that an order causes.
func (s switches) parts(order int) []string {
	switch {
	case s.shape == fanOut:
		return []string{"invoice", "mail"}
	case s.shape == filter && order%3 == 0:
		return nil
	}
	return []string{"invoice"}
}

// token is how an order appears in the output.
func (s switches) token(order int) string {
	switch s.encoding {
	case hashed:
		return fmt.Sprintf("%.8x", sha256.Sum256([]byte(s.id(order))))
	case numeric:
		return "(" + s.id(order) + ")"
	}
	return s.id(order)
}

// message is the contents of a record.
type message struct{ key, header, value string }

// encode returns the record for some orders. text is what the record says beside them.
func (s switches) encode(text string, attempt int, numbers ...int) (m message) {
	var tokens []string
	for _, order := range numbers {
		tokens = append(tokens, s.token(order))
	}
	ids := strings.Join(tokens, " ")
	if s.keyed && s.shape != batches {
		m.key = customerOf(numbers[0])
	}
	uuid := fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", rand.Uint32(), rand.N(1<<16), rand.N(1<<16), rand.N(1<<16), rand.Uint64N(1<<48))
	switch s.encoding {
	case noisy, compressed:
		m.value = fmt.Sprintf(`{"id":%q,"at":%q,"attempt":%d,"type":%q,"orders":%q}`, uuid, time.Now().Format(time.RFC3339Nano), attempt, text, ids)
	case avro: // a schema id, a time, and strings, each after its length
		value := binary.AppendVarint([]byte{0, 0, 0, 0, 1}, time.Now().UnixMicro())
		for _, field := range slices.Concat([]string{text}, tokens, []string{uuid}) {
			value = append(binary.AppendVarint(value, int64(len(field))), field...)
		}
		m.value = string(value)
	case inKey:
		m.key, m.value = ids, text
	case inHeader:
		m.header, m.value = ids, text
	default:
		m.value = text + " for " + ids
	}
	if s.encoding == compressed {
		m.key = ""
		m.value = deflate(strings.Repeat(m.value, 2))
	}
	return m
}

func deflate(text string) string {
	var out strings.Builder
	w := zlib.NewWriter(&out)
	must(io.WriteString(w, text))
	must(0, w.Close())
	return out.String()
}

// decode returns the text of a value. A compressed value repeats the text, so that compression pays.
func (s switches) decode(value string) string {
	if s.encoding != compressed {
		return value
	}
	text := must(io.ReadAll(must(zlib.NewReader(strings.NewReader(value)))))
	return string(text[:len(text)/2])
}
