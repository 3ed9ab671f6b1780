//go:build unix

package generated

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// The variables of the program.
const (
	seedEnv    = "GENERATED_SEED"
	brokersEnv = "GENERATED_BROKERS"
	dirEnv     = "GENERATED_DIR"
)

// TestMain is also the program, and with the argument "call" its caller.
func TestMain(m *testing.M) {
	p, run := chosenProgram()
	switch {
	case p == nil:
		os.Exit(m.Run())
	case os.Args[1] == "call":
		p.call(os.Args[2])
	default:
		running, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		defer stop()
		run(running)
	}
}

// chosenProgram returns the program that the environment names, and the function that runs it, or nil.
func chosenProgram() (*program, func(context.Context)) {
	if seed, err := strconv.ParseUint(os.Getenv(busySeedEnv), 10, 64); err == nil {
		p := newBusyProgram(chooseBusy(seed))
		return p.program, p.run
	}
	if seed, err := strconv.ParseUint(os.Getenv(unprovokedSeedEnv), 10, 64); err == nil {
		u := chooseUnprovoked(seed)
		p := unprovokedProgram{newBusyProgram(u.busy), u.settings}
		return p.program, p.run
	}
	if seed, err := strconv.ParseUint(os.Getenv(seedEnv), 10, 64); err == nil {
		p := &program{switches: choose(seed), books: books(os.Getenv(dirEnv))}
		return p, p.run
	}
	return nil, nil
}

type program struct {
	switches
	books  books
	client *kgo.Client
	// late are the orders that wait for another attempt.
	late []int
	// city is the table of a join.
	city map[string]string
	// restarted is set if an earlier instance has left state.
	restarted bool
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func connect(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Getenv(brokersEnv), ",")...), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(50*time.Millisecond), franz.RefreshOften(),
		kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }))...))
}

func (p *program) produce(topic string, m message) bool {
	r := &kgo.Record{Topic: topic, Value: []byte(m.value)}
	if m.key != "" {
		r.Key = []byte(m.key)
	}
	if m.header != "" {
		r.Headers = []kgo.RecordHeader{{Key: "orders", Value: []byte(m.header)}}
	}
	return p.client.ProduceSync(context.Background(), r).FirstErr() == nil
}

// send writes one record for some orders, and handles a failure as the switches say.
func (p *program) send(text string, numbers ...int) {
	for attempt := 1; !p.produce("out", p.encode(text, attempt, numbers...)); attempt++ {
		switch {
		case p.mistake == ignoresError:
			return
		case p.mistake == stopsRelay:
			p.books.write("stopped", numbers[0])
			select {}
		case p.shape == outbox:
			time.Sleep(outboxPause)
		case p.mistake == overtakes:
			p.late = append(p.late, numbers...)
			return
		case p.shape == retry && p.produce("retries", message{value: fmt.Sprintf(`{"attempt":2,"order":%s}`, p.input(numbers[0]))}):
			return
		}
	}
}

func (p *program) sendLate() {
	late := p.late
	p.late = nil
	for _, order := range late {
		p.send("invoice", order)
	}
}

// inOrder does some work and promises it, or with that mistake promises it first.
func (p *program) inOrder(work, promise func()) {
	if p.mistake == promisesEarly {
		work, promise = promise, work
	}
	work()
	promise()
}

func (p *program) run(running context.Context) {
	switch p.shape {
	case job:
		p.runJob()
	case service, outbox:
		p.serve(running)
	default:
		p.consume(running)
	}
}

func (p *program) runJob() {
	p.client = connect()
	for order := len(p.books.read("sent")) + 1; order <= orders; order++ {
		p.inOrder(func() { p.send("invoice", order) }, func() { p.books.write("sent", order) })
	}
	p.sendLate()
}

func (p *program) serve(running context.Context) {
	p.client = connect()
	if p.shape == outbox {
		go p.relayOutbox()
	}
	var sending sync.Mutex
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		order := p.orderOf(q.URL.Path[1:])
		isRepeat := slices.Contains(p.books.read("stored"), order)
		if isRepeat && p.mistake == refusesRepeat {
			w.WriteHeader(http.StatusConflict)
			return
		}
		p.books.write("stored", order)
		if p.shape == outbox || (isRepeat && p.mistake == writesTwice) {
			return
		}
		send := func() {
			defer sending.Unlock()
			p.send("invoice", order)
		}
		sending.Lock()
		if p.mistake == promisesEarly {
			go send()
		} else {
			send()
		}
	})}
	listener := p.books.listen()
	go func() { _ = server.Serve(listener) }() // it ends with Shutdown
	<-running.Done()
	_ = server.Shutdown(context.Background())
	sending.Lock()
}

// outboxPause follows a failed send. It is longer than explore waits for an idle service.
const outboxPause = 15 * time.Second

func (p *program) relayOutbox() {
	for range time.Tick(50 * time.Millisecond) {
		for _, order := range p.books.read("stored")[len(p.books.read("sent")):] {
			p.inOrder(func() { p.send("invoice", order) }, func() { p.books.write("sent", order) })
		}
	}
}

// call is the command of --drive.
func (p *program) call(id string) {
	order := p.orderOf(id)
	p.books.write("attempts", order)
	if must(p.books.client().Get("http://service/"+id)).StatusCode != http.StatusOK {
		os.Exit(1)
	}
	p.books.write("accepted", order)
}

func (p *program) orderOf(id string) int { return must(strconv.Atoi(strings.TrimPrefix(id, "o-10"))) }

// input returns the value of an input record.
func (s switches) input(order int) string {
	if s.shape == stateful {
		return fmt.Sprintf(`{"id":%q,"row":%q,"price":%v}`, s.id(order), s.rowOf(order), s.price(order))
	}
	return fmt.Sprintf(`{"id":%q,"customer":%q}`, s.id(order), customerOf(order))
}

func (p *program) consume(running context.Context) {
	if p.shape == join {
		p.loadCities(running)
	}
	if p.shape == stateful {
		p.restore()
	}
	topics := []string{"in"}
	if p.shape == retry {
		topics = append(topics, "retries")
	}
	p.client = connect(kgo.ConsumerGroup("billing"), kgo.ConsumeTopics(topics...), kgo.DisableAutoCommit())
	defer p.client.Close()
	size := 1
	if p.shape == batches {
		size = 2
	}
	for running.Err() == nil {
		records := p.client.PollFetches(running).Records()
		for batch := range slices.Chunk(records, size) {
			p.inOrder(func() { p.handle(batch) }, func() { p.commit(batch[len(batch)-1]) })
		}
		if len(records) > 0 && len(p.late) > 0 {
			p.sendLate()
			p.commit(records[len(records)-1])
		}
	}
}

func (p *program) loadCities(running context.Context) {
	client := connect(kgo.ConsumeTopics("customers"))
	defer client.Close()
	p.city = map[string]string{}
	for len(p.city) < len(cities) && running.Err() == nil {
		client.PollFetches(running).EachRecord(func(r *kgo.Record) { p.city[string(r.Key)] = string(r.Value) })
	}
}

func (p *program) commit(last *kgo.Record) {
	r := *last
	if p.mistake == offByOne {
		r.Offset--
	}
	if len(p.late) == 0 {
		_ = p.client.CommitRecords(context.Background(), &r) // the next commit covers this one
	}
}

func (p *program) handle(batch []*kgo.Record) {
	var numbers []int
	for _, r := range batch {
		var input struct {
			ID    string
			Order struct{ ID string }
		}
		must(0, json.Unmarshal(r.Value, &input))
		if r.Topic == "retries" && p.mistake == dropsRetry {
			continue
		}
		order := p.orderOf(input.ID + input.Order.ID)
		if p.mistake == marksEarly && slices.Contains(p.books.read("done"), order) {
			continue
		}
		p.books.write("done", order)
		numbers = append(numbers, order)
	}
	if len(numbers) > 0 {
		p.process(numbers)
	}
}

func (p *program) process(numbers []int) {
	order := numbers[0]
	switch p.shape {
	case table:
		p.books.write("serials", order)
		p.books.appendLine("rows", fmt.Sprintf("%d|%s", len(p.books.read("serials")), p.encode("invoice", 1, order).value))
	case stateful:
		p.apply(order)
	case aggregate:
		p.count(order)
	case join:
		p.send("invoice to "+p.city[customerOf(order)], order)
	default:
		for _, part := range p.parts(order) {
			p.send(part, numbers...)
		}
	}
}

// count adds an order to the state, and sends the new total of its customer.
func (p *program) count(order int) {
	if p.mistake == countsAgain || !slices.Contains(p.books.read("counted"), order) {
		p.books.write("counted", order)
	}
	others := func(other int) bool { return customerOf(other) != customerOf(order) }
	total := len(slices.DeleteFunc(p.books.read("counted"), others))
	m := message{key: customerOf(order), value: fmt.Sprint("total ", total)}
	if p.encoding == noisy {
		m.value = fmt.Sprintf(`{"at":%q,"total": %d}`, time.Now().Format(time.RFC3339Nano), total)
	}
	for !p.produce("out", m) {
		fmt.Fprintln(os.Stderr, "sending again")
	}
}

// books is a directory with lists of orders.
type books string

func (b books) path(name string) string { return filepath.Join(string(b), name) }

func (b books) appendLine(name, line string) {
	file := must(os.OpenFile(b.path(name), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	defer file.Close()
	must(file.WriteString(line + "\n"))
}

// replaceRows replaces the file of rows at once, so that --results never sees a part of it.
func (b books) replaceRows(lines []string) {
	must(0, os.WriteFile(b.path("new"), []byte(strings.Join(lines, "\n")), 0o600))
	must(0, os.Rename(b.path("new"), b.path("rows")))
}

func (b books) lines(name string) []string {
	text, _ := os.ReadFile(b.path(name)) // a list begins empty
	return strings.FieldsFunc(string(text), func(c rune) bool { return c == '\n' })
}

func (b books) write(name string, order int) { b.appendLine(name, strconv.Itoa(order)) }

func (b books) read(name string) (numbers []int) {
	for _, line := range b.lines(name) {
		numbers = append(numbers, must(strconv.Atoi(line)))
	}
	return numbers
}
