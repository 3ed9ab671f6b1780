package reportcard_test

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

const (
	topic      = "orders"
	partitions = 3
	group      = "readers"
	// patience is how long a client may need after the cluster is healthy again.
	patience = 30 * time.Second
	// starting is how long it may need before: some programs start slowly on a busy machine.
	starting = 3 * time.Minute
)

var (
	clientFlag = flag.String("client", "franz-go", "the client to test, or all")
	updateFlag = flag.Bool("update", false, "write the document, instead of failing where a result is not ok")
)

func TestReportCard(t *testing.T) {
	t.Parallel()
	card := &card{versions: map[string]string{}, results: map[string]result{}}
	if *updateFlag {
		t.Cleanup(func() { card.write(t) })
	}
	golang := ""
	for _, c := range clients {
		if *clientFlag != c.name && *clientFlag != "all" {
			continue
		}
		if c.module != "" && golang == "" {
			golang = buildGolang(t)
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			program := c.program(t, golang)
			for _, f := range failovers {
				if f.transactions && c.noTransactions {
					continue
				}
				t.Run(f.name, func(t *testing.T) {
					t.Parallel()
					result := f.run(t, program)
					card.add(c.name, program.version, f.name, result)
					if result.verdict != "ok" && !*updateFlag {
						t.Errorf("%s: %s", result.verdict, result.detail)
					}
				})
			}
		})
	}
}

// run is a client during a failover.
type run struct {
	*minikafka.Cluster
	t         *testing.T
	program   program
	producer  *process
	consumers []*process
	sent      int
	stuck     bool // the producer was killed
	// key, if set, returns the key of a record that is being sent.
	key func(value int) string
}

// run starts a cluster and a client, lets the failover happen, and returns what came of it.
func (f failover) run(t *testing.T, p program) result {
	r := &run{t: t, program: p, Cluster: minikafka.Start(t, minikafka.Brokers(3), minikafka.Config("min.insync.replicas", "2"),
		minikafka.WaitTimeout(starting),
		minikafka.Topic(topic, partitions, minikafka.Replicas(0, 0, 1, 2), minikafka.Replicas(1, 1, 2, 0), minikafka.Replicas(2, 2, 0, 1)))}
	r.Coordinator(group)
	mode, pace := "produce", 5*time.Millisecond
	if f.transactions {
		r.TransactionCoordinator("writer")
		mode, pace = "transact", 50*time.Millisecond
	}
	r.producer = start(t, p, mode, r.Bootstrap())
	r.consume()
	for range partitions {
		r.send()
	}
	if !await(starting, r.working) {
		return result{"not run", "The group had read nothing before the failover."}
	}
	finish := r.keepSending(pace)
	moment()
	f.happens(r)
	r.WaitHealthy()
	moment()
	finish()
	v := &verdict{}
	if !await(patience, r.produced) {
		v.add("producer stuck", fmt.Sprintf("It has finished %d of %d records.", r.producer.count(), r.sent))
		r.producer.kill()
		r.stuck = true
	}
	stored := minikafka.Strings(r.Records(topic))
	await(patience, func() bool { return r.unread(stored) == 0 })
	r.judge(v, stored, f.loses)
	return v.result()
}

// consume starts a member of the group.
func (r *run) consume() {
	r.consumers = append(r.consumers, start(r.t, r.program, "consume", r.Bootstrap()))
}

// send sends the next record, to each partition in turn.
func (r *run) send() {
	words := []any{r.sent % partitions, r.sent}
	if r.key != nil {
		words = append(words, r.key(r.sent))
	}
	fmt.Fprintln(r.producer.in, words...)
	r.sent++
}

// keepSending sends a record at each interval until finish is called.
func (r *run) keepSending(interval time.Duration) (finish func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		defer r.producer.in.Close()
		for tick := time.NewTicker(interval); ; {
			select {
			case <-tick.C:
				r.send()
			case <-stop:
				return
			}
		}
	}()
	return func() { close(stop); <-stopped }
}

// await waits for a client, and reports whether it was in time.
func await(limit time.Duration, cond func() bool) bool {
	for begin := time.Now(); !cond(); <-time.After(10 * time.Millisecond) {
		if time.Since(begin) > limit {
			return false
		}
	}
	return true
}

// produced reports whether the producer has ended.
func (r *run) produced() bool {
	select {
	case <-r.producer.ended:
		return true
	default:
		return false
	}
}

// working reports whether the first record of each partition was read.
func (r *run) working() bool {
	for i := range partitions {
		if _, ok := r.consumers[0].get(strconv.Itoa(i)); !ok {
			return false
		}
	}
	return true
}

// unread is the number of records that the group has not read.
func (r *run) unread(stored []string) (n int) {
	for _, value := range stored {
		if !slices.ContainsFunc(r.consumers, func(c *process) bool { _, ok := c.get(value); return ok }) {
			n++
		}
	}
	return n
}
