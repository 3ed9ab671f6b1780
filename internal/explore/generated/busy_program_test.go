//go:build unix

package generated

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// busySeedEnv makes the test binary a busy program.
const busySeedEnv = "GENERATED_BUSY_SEED"

// busyProgram is a program whose handler takes time.
type busyProgram struct {
	busy
	program *program
}

func newBusyProgram(b busy) busyProgram {
	return busyProgram{b, &program{switches: b.switches(), books: books(os.Getenv(dirEnv))}}
}

func (p busyProgram) run(running context.Context) {
	switch p.source {
	case fromGroup:
		p.consumeInGroup(running)
	case fromOwnOffsets:
		p.consumeAlone(running)
	case fromCalls:
		p.serve(running)
	case fromOutbox:
		p.relay(running)
	}
}

// handle stores the result of an order, unless it has seen the order before.
func (p busyProgram) handle(order int) {
	books := p.program.books
	if slices.Contains(books.read("seen"), order) {
		return
	}
	time.Sleep(p.beforeGap)
	if p.has(marksEarly) {
		books.write("seen", order)
	}
	time.Sleep(p.handler - p.beforeGap)
	p.store(order)
	if p.has(sendsTwice) && order <= p.sentTwice {
		p.store(order)
	}
	books.write("seen", order)
}

func (p busyProgram) store(order int) {
	if p.toFile {
		p.program.books.appendLine("rows", p.program.encode("invoice", 1, order).value)
	} else {
		p.program.send("invoice", order)
	}
}

// consume handles batches until SIGTERM, and passes the records that are done.
func (p busyProgram) consume(running context.Context, pass func(...*kgo.Record)) {
	for running.Err() == nil {
		records := p.program.client.PollFetches(running).Records()
		done := 0
		for ; done < len(records) && running.Err() == nil; done++ {
			var input struct{ ID string }
			must(0, json.Unmarshal(records[done].Value, &input))
			p.handle(p.program.orderOf(input.ID))
			if !p.inBatches {
				pass(records[done])
			}
		}
		if !p.has(passesBatch) {
			records = records[:done]
		}
		pass(records...)
	}
}

func joinGroup(options ...kgo.Opt) *kgo.Client {
	return connect(append(options, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit(), kgo.FetchMaxWait(500*time.Millisecond))...)
}

func (p busyProgram) consumeInGroup(running context.Context) {
	reset := kgo.NewOffset().AtStart()
	if p.has(startsAtEnd) {
		reset = reset.AtEnd()
	}
	client := joinGroup(kgo.ConsumeResetOffset(reset))
	defer client.Close()
	p.program.client = client
	p.consume(running, func(records ...*kgo.Record) {
		_ = client.CommitRecords(context.Background(), records...) // the next commit covers this one
	})
}

// consumeAlone has no group, and keeps its offsets in the books.
func (p busyProgram) consumeAlone(running context.Context) {
	books := p.program.books
	resume := func(partition int32) map[string]map[int32]kgo.Offset {
		next := slices.Max(append(books.read(fmt.Sprint("next-", partition)), 0))
		return map[string]map[int32]kgo.Offset{"in": {partition: kgo.NewOffset().At(int64(next))}}
	}
	client := connect(kgo.ConsumePartitions(resume(0)), kgo.FetchMaxWait(500*time.Millisecond))
	defer client.Close()
	p.program.client = client
	if !p.has(fixedPartitions) {
		go func() {
			awaitSecondPartition(client)
			client.AddConsumePartitions(resume(1))
		}()
	}
	p.consume(running, func(records ...*kgo.Record) {
		for _, r := range records {
			books.write(fmt.Sprint("next-", r.Partition), int(r.Offset)+1)
		}
	})
}

func awaitSecondPartition(client *kgo.Client) {
	for ; ; time.Sleep(time.Second) {
		topics, _ := kadm.NewClient(client).ListTopics(context.Background(), "in") // the next round asks again
		if len(topics["in"].Partitions) > 1 {
			return
		}
	}
}

func (p busyProgram) serve(running context.Context) {
	p.program.client = connect()
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) { p.handle(p.program.orderOf(q.URL.Path[1:])) })}
	listener := p.program.books.listen()
	go func() { _ = server.Serve(listener) }() // it ends with Shutdown
	<-running.Done()
	_ = server.Shutdown(context.Background())
}

// relay sends all orders. It locks each one meanwhile, so that another replica waits. The lock ends with its process.
func (p busyProgram) relay(running context.Context) {
	p.program.client = connect()
	for order := 1; order <= orders && running.Err() == nil; order++ {
		lock := must(os.Create(p.program.books.path("lock-" + strconv.Itoa(order))))
		if !p.has(takesNoLock) {
			for syscall.Flock(int(lock.Fd()), syscall.LOCK_EX) != nil { // a signal has interrupted it
				continue
			}
		}
		p.handle(order)
		must(0, lock.Close())
	}
	<-running.Done()
}
