//go:build unix

package command_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka/internal/testkit/franz"
)

// workers are further commands "program NAME". Most write a line for each record of "in" to the file "rows".
var workers = map[string]func(w worker){
	"pool":      worker.pool,
	"spool":     worker.spool,
	"uploader":  worker.uploader,
	"in-order":  worker.inOrder,
	"upserting": worker.upserting,
	"batching":  worker.batching,
	"slow":      worker.slow,
	"poller":    worker.poller,
	"loader":    worker.loader,
	"agent":     worker.agent,
	"enqueue":   worker.enqueue,
	"prices":    worker.prices,
	"orders":    worker.orders,
	"assigned":  worker.assigned,
	"skipping":  worker.skipping,
	"stalling":  worker.stalling,
	"beating":   worker.beating,
	"marking":   worker.marking,
	"hurried":   worker.hurried,
	"locating":  worker.locating,
	"newest":    worker.newest,
	"ungrouped": worker.ungrouped,
	"relay":     worker.relay,
	"dozing":    worker.dozing,
	"isolated":  worker.isolated,
	"too-old":   worker.tooOld,
	"summing":   worker.summing,
}

type worker struct{ ctx context.Context }

func (worker) connect(options ...kgo.Opt) *kgo.Client {
	client, _ := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Getenv("SPRING_KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.MetadataMinAge(100*time.Millisecond), franz.RefreshOften(), kgo.FetchMaxWait(100*time.Millisecond))...)
	return client
}

func (w worker) join(options ...kgo.Opt) *kgo.Client {
	return w.connect(append(options, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("in"), kgo.HeartbeatInterval(100*time.Millisecond))...)
}

func (worker) file(name string) string { return filepath.Join(os.Getenv(runDirEnv), name) }

func (w worker) write(records ...*kgo.Record) {
	rows, _ := os.OpenFile(w.file("rows"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	defer rows.Close()
	for _, r := range records {
		_, _ = fmt.Fprintf(rows, "row %s\n", r.Value)
	}
}

// meetsAccident reports whether this is the first instance after the two runs without faults, which countRuns counts. Its
// work lasts until the accident, however busy the machine is.
func (worker) meetsAccident() bool {
	runs, _ := os.ReadFile("runs")
	return len(runs) > 2 && os.Getenv(portEnv) != "0"
}

const countRuns = "--setup 'printf x >>runs' "

// inOrder loses nothing, but repeats a row if it is killed before its commit.
func (w worker) inOrder() { w.writeAndCommit(w.join(kgo.DisableAutoCommit())) }

// newest begins at the end of a partition for which its group has no offset.
func (w worker) newest() {
	w.writeAndCommit(w.join(kgo.DisableAutoCommit(), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd())))
}

// locating is correct. Its rows name the partitions and offsets of their records.
func (w worker) locating() {
	c := w.join(kgo.DisableAutoCommit())
	for {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			_ = os.WriteFile(w.file("rows-"+string(r.Value)), fmt.Appendf(nil, "%s|%d|%d\n", r.Value, r.Partition, r.Offset), 0o600)
			_ = c.CommitRecords(w.ctx, r)
		})
	}
}

func (w worker) writeAndCommit(c *kgo.Client) {
	for {
		records := c.PollFetches(w.ctx).Records()
		w.write(records...)
		_ = c.CommitRecords(w.ctx, records...)
	}
}

// batching is correct, but keeps its records for longer than --quiet-for.
func (w worker) batching() {
	c := w.join(kgo.DisableAutoCommit())
	for {
		records := c.PollFetches(w.ctx).Records()
		time.Sleep(3 * time.Second)
		w.write(records...)
		_ = c.CommitRecords(w.ctx, records...)
	}
}

// slow is correct, but needs longer than --quiet-for for each record. It filters out "spam".
func (w worker) slow() {
	c := w.join(kgo.DisableAutoCommit())
	for {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			if string(r.Value) != "spam" {
				time.Sleep(5 * time.Second)
				w.write(r)
			}
			_ = c.CommitRecords(w.ctx, r)
		})
	}
}

// pool leaves its commits to a timer, whether or not its tasks are done. They finish only after that commit, so that a busy
// machine cannot hide the mistake.
func (w worker) pool() {
	tasks := make(chan *kgo.Record, 10)
	c := w.join(kgo.GreedyAutoCommit(), kgo.AutoCommitInterval(2*time.Second))
	go func() {
		for r := range tasks {
			for c.CommittedOffsets()["in"][0].Offset <= r.Offset {
				time.Sleep(10 * time.Millisecond)
			}
			w.write(r)
		}
	}()
	for {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) { tasks <- r })
	}
}

// spool commits at a revocation, and forgets the records that it has not written yet.
func (w worker) spool() {
	met := !w.meetsAccident()
	revoked := make(chan struct{}, 1)
	forget := func(ctx context.Context, c *kgo.Client, _ map[string][]int32) {
		_ = c.CommitUncommittedOffsets(ctx)
		select {
		case revoked <- struct{}{}:
		default:
		}
	}
	c := w.join(kgo.DisableAutoCommit(), kgo.Balancers(kgo.RangeBalancer()), kgo.OnPartitionsRevoked(forget))
	for {
		records := c.PollFetches(w.ctx).Records()
		if !met && len(records) > 0 {
			<-revoked
			met = true
			continue
		}
		w.write(records...)
		_ = c.CommitRecords(w.ctx, records...)
	}
}

// uploader names each file by its first offset, and replaces a file of that name.
func (w worker) uploader() {
	met := !w.meetsAccident()
	thawed := make(chan os.Signal, 1)
	signal.Notify(thawed, syscall.SIGCONT)
	running, stop := signal.NotifyContext(w.ctx, syscall.SIGTERM) // so that each upload is committed
	defer stop()
	c := w.join(kgo.DisableAutoCommit())
	for running.Err() == nil {
		records := c.PollFetches(running).Records()
		if len(records) == 0 {
			continue
		}
		if met {
			w.upload(records)
			_ = c.CommitRecords(w.ctx, records...)
			continue
		}
		<-thawed
		w.upload(records)
		met = true
		c.Close() // or it might get further records before it learns of its eviction
		c = w.join(kgo.DisableAutoCommit())
	}
}

func (w worker) upload(records []*kgo.Record) {
	var text []byte
	for _, r := range records {
		text = fmt.Appendf(text, "row %s\n", r.Value)
	}
	_ = os.WriteFile(w.file(fmt.Sprint("rows", records[0].Offset)), text, 0o600)
}

// marking notes each record as seen before it writes its row, and skips those that it has seen.
func (w worker) marking() {
	c := w.join(kgo.DisableAutoCommit())
	for {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			if os.Mkdir(w.file(string(r.Value)), 0o700) == nil {
				if w.meetsAccident() && r.Offset == 0 {
					<-w.ctx.Done()
				}
				w.write(r)
			}
			_ = c.CommitRecords(w.ctx, r)
		})
	}
}

// hurried leaves its batch at SIGTERM, and commits it all the same.
func (w worker) hurried() {
	running, stop := signal.NotifyContext(w.ctx, syscall.SIGTERM)
	defer stop()
	c := w.join(kgo.DisableAutoCommit())
	for running.Err() == nil {
		records := c.PollFetches(running).Records()
		if w.meetsAccident() && len(records) > 0 && records[0].Offset == 0 {
			<-running.Done()
		} else {
			w.write(records...)
		}
		_ = c.CommitRecords(w.ctx, records...)
	}
}

// offset returns the worker's own offset, which is the size of a file.
func (w worker) offset() int64 {
	noted, err := os.Stat(w.file("offset"))
	if err != nil {
		return 0
	}
	return noted.Size()
}

func (w worker) advance(records int) {
	offset, _ := os.OpenFile(w.file("offset"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	defer offset.Close()
	_, _ = offset.Write(make([]byte, records))
}

// assign returns a consumer without a group.
func (w worker) assign(offset int64) *kgo.Client {
	return w.connect(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"in": {0: kgo.NewOffset().At(offset)}}))
}

// assigned is correct. It has no group, and keeps its own offset.
func (w worker) assigned() {
	c := w.assign(w.offset())
	for {
		records := c.PollFetches(w.ctx).Records()
		w.write(records...)
		w.advance(len(records))
	}
}

// ungrouped reads all partitions that its client knows, which looks for new ones every five minutes.
func (w worker) ungrouped() {
	for c := w.connect(kgo.ConsumeTopics("in")); ; {
		w.write(c.PollFetches(w.ctx).Records()...)
	}
}

// relay sends the rows of an outbox. With CLAIM, it leaves them to the replica that has come first.
func (w worker) relay() {
	isSecond := os.Mkdir(w.file("first"), 0o700) != nil
	if isSecond && os.Getenv("CLAIM") != "" {
		<-w.ctx.Done()
	}
	c := w.connect(kgo.DefaultProduceTopic("in"))
	c.ProduceSync(w.ctx, kgo.StringRecord("ann"), kgo.StringRecord("bob"))
	<-w.ctx.Done()
}

// skipping advances its own offset before it has the record.
func (w worker) skipping() {
	if !w.meetsAccident() || w.offset() > 0 {
		w.assigned()
	}
	w.advance(1)
	w.assign(0).PollFetches(w.ctx)
	<-w.ctx.Done()
}

// stalling fetches its input, but only its third instance works on it.
func (w worker) stalling() {
	isFirstOrSecond := os.Mkdir(w.file("first"), 0o700) == nil || os.Mkdir(w.file("second"), 0o700) == nil
	if !w.meetsAccident() || !isFirstOrSecond {
		w.assigned()
	}
	w.assign(0)
	<-w.ctx.Done()
}

// poller keeps its own offset, and fetches only when the end of its partition has moved.
func (w worker) poller() {
	admin := kadm.NewClient(w.connect())
	for range time.Tick(100 * time.Millisecond) {
		next := w.offset()
		ends, _ := admin.ListEndOffsets(w.ctx, "in")
		if end, _ := ends.Lookup("in", 0); end.Offset > next {
			c := w.assign(next)
			records := c.PollFetches(w.ctx).Records()
			c.Close()
			w.write(records...)
			w.advance(len(records))
		}
	}
}

// loader reads the topic "prices" up to its end offset, but only in the first instance of a run.
func (w worker) loader() {
	if os.Mkdir(w.file("loaded"), 0o700) == nil {
		c := w.connect(kgo.ConsumeTopics("prices"))
		ends, _ := kadm.NewClient(c).ListEndOffsets(w.ctx, "prices")
		end, _ := ends.Lookup("prices", 0)
		for next := int64(0); next < end.Offset; {
			c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) { next = r.Offset + 1 })
		}
		c.Close()
	}
	w.inOrder()
}

// summing sends the sum of its input before each commit. At its start, it reads the last sum back.
func (w worker) summing() {
	sums := w.connect(kgo.ConsumeTopics("sums"), kgo.DefaultProduceTopic("sums"))
	sums.ProduceSync(w.ctx, kgo.KeyStringRecord("start", "")) // The loop below waits for this record.
	ends, _ := kadm.NewClient(sums).ListEndOffsets(w.ctx, "sums")
	end, _ := ends.Lookup("sums", 0)
	sum := 0
	for next := int64(0); next < end.Offset; {
		sums.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			_, _ = fmt.Sscan(string(r.Value), &sum)
			next = r.Offset + 1
		})
	}
	sums.PurgeTopicsFromConsuming("sums")
	for c := w.join(kgo.DisableAutoCommit()); ; {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			amount, _ := strconv.Atoi(string(r.Value))
			sum += amount
			sums.ProduceSync(w.ctx, kgo.KeyStringRecord("sum", strconv.Itoa(sum)))
			_ = c.CommitRecords(w.ctx, r)
		})
	}
}

func (w worker) prices() { w.transact("prices", "12") }

func (w worker) orders() { w.transact("in", "ann", "bob") }

// transact fills a topic in a transaction, and returns when the marker is at its last offset.
func (w worker) transact(topic string, values ...string) {
	c := w.connect(kgo.TransactionalID(topic), kgo.DefaultProduceTopic(topic))
	_ = c.BeginTransaction()
	for _, value := range values {
		c.ProduceSync(w.ctx, kgo.StringRecord(value))
	}
	_ = c.EndTransaction(w.ctx, kgo.TryCommit)
	for range time.Tick(10 * time.Millisecond) {
		ends, _ := kadm.NewClient(c).ListEndOffsets(w.ctx, topic)
		if end, _ := ends.Lookup(topic, 0); end.Offset > int64(len(values)) {
			return
		}
	}
}

// agent sends forever, with acks=1.
func (w worker) agent() {
	c := w.connect(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	for now := range time.Tick(100 * time.Millisecond) {
		c.ProduceSync(w.ctx, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, "load ", now.UnixNano())})
	}
}

// beating is correct. As MirrorMaker does, it also writes binary heartbeats, and reads them again.
func (w worker) beating() {
	c := w.connect(kgo.ConsumeTopics("beats"))
	go func() {
		for now := range time.Tick(100 * time.Millisecond) {
			c.ProduceSync(w.ctx, &kgo.Record{Topic: "beats", Key: []byte("a"), Value: binary.BigEndian.AppendUint64(nil, uint64(now.UnixMilli()))})
			c.PollFetches(w.ctx)
		}
	}()
	w.inOrder()
}

// enqueue is the call of a task queue.
func (w worker) enqueue() {
	task := &kgo.Record{Topic: "in", Value: []byte("task-" + os.Getenv("MINIKAFKA_CALL"))}
	if w.connect().ProduceSync(w.ctx, task).FirstErr() != nil {
		syscall.Exit(1)
	}
}

const exploreRows = "minikafka explore --topic in:1 --results 'cat $MINIKAFKA_RUN_DIR/rows*' --parallel 1 "

func TestExploreInterruptsWork(t *testing.T) {
	t.Parallel()
	expectAll(t, exploreRows+"--quiet-for 3s --input in=ann,bob,cyd ", map[string]exploration{
		"timed commit":     {"--only kill-after-commit@timer -- program pool", 3, `Lost: .*ann.*just before a timed commit`},
		"rebalance":        {countRuns + "--only rebalance@work -- program spool", 3, `Lost: .*ann.*has just got its input`},
		"frozen member":    {countRuns + "--only frozen-member@work -- program uploader", 3, `Lost: .*bob.*a second instance takes over`},
		"dies in a freeze": {countRuns + "--timeout 25s --only frozen-member@work -- program dozing", 3, `Hung: .*the frozen instance continued`},
		"aborted input":    {"--also aborted-input --runs 1 -- program in-order", 3, `Duplicated: "row ann".*fix .*(?i:read_?committed)`},
		"committed input":  {"--only aborted-input@ready -- program isolated", 0, "1 was fine"},
		"crash loop":       {countRuns + "--only crash-loop@busy -- program marking", 3, `Lost: "row ann".*killed again and again.*Mark a record as done`},
		"deploy loop":      {countRuns + "--only deploy-loop@busy -- program hurried", 3, `Lost: "row ann".*got SIGTERM.*Commit only what is finished`},
		"careful in loops": {"--parallel 2 --only crash-loop@busy,deploy-loop@busy -- program upserting", 0, "2 runs with an accident each.*Tried: 2 kinds"},
		"careful":          {"--parallel 2 --only rebalance@work,frozen-member@work -- program upserting", 0, "2 runs with an accident each.*Tried: 2 kinds"},
	})
}

func TestExploreScalesUp(t *testing.T) {
	t.Parallel()
	const (
		partitions = exploreRows + "--quiet-for 3s --input in=ann,bob --only add-partitions@idle "
		replicas   = "minikafka explore --topic in:1 --service --quiet-for 3s --parallel 1 --also second-replica --runs 1 -- "
	)
	expectAll(t, "", map[string]exploration{
		"member":          {partitions + "-- program in-order", 0, "1 was fine"},
		"latest":          {partitions + "-- program newest", 3, `Lost: "row bob".*grew from 1 to 2 partitions.*(earliest|AtStart)`},
		"offsets in rows": {partitions + "-- program locating", 0, "1 was fine.*Not judged in some runs: the contents of --results"},
		"slow refresh":    {partitions + "-- program ungrouped", 0, "1 was fine"},
		"fixed list":      {partitions + "--timeout 15s -- program assigned", 3, "Hung: .*did not read the new partitions"},
		"no claim":        {replicas + "program relay", 3, `Duplicated: "ann", "bob".*claim its work`},
		"claim":           {replicas + "env CLAIM=1 program relay", 0, "1 was fine"},
	})
}

func TestExploreKindsOfPrograms(t *testing.T) {
	t.Parallel()
	const (
		input = exploreRows + "--input in=ann,bob "
		agent = "minikafka explore --topic orders:1 --service --quiet-for 2s --parallel 1 --only crash-before-replication@orders/0#2 -- "
	)
	all := map[string]exploration{
		"late flush": {input + "--quiet-for 1500ms --only deploy@ready -- program batching", 0, "2 lines in --results.*Tried: 1 kind"},
		"slow":       {input + "--quiet-for 3s --only deploy@ready -- program slow", 0, "2 lines in --results.*Tried: 1 kind"},
		"poller":     {input + "--quiet-for 3s --only kill-before-write@work -- program poller", 0, "2 lines in --results.*Tried: 1 kind"},
		"slow filter near its limit": {
			exploreRows + "--input in=ann,spam --quiet-for 3s --timeout 12s --runs 1 -- program slow", 0, "1 line in --results",
		},
		"own offsets": {
			input + "--quiet-for 3s --parallel 2 --only kill-before-write@work,deploy@work -- program assigned", 0, "2 lines in --results.*Tried: 2 kinds",
		},
		"own offsets, too early": {input + countRuns + "--quiet-for 3s --only kill-before-write@work -- program skipping", 3, `Lost: "row ann"\n`},
		"own offsets, stalled": {
			input + countRuns + "--quiet-for 3s --timeout 20s --only deploy@ready -- program stalling", 3, "Hung: .*only a restart brought",
		},
		"input ends with a marker": {
			exploreRows + "--quiet-for 3s --setup 'program orders' --only kill-before-answer@OffsetCommit#1 -- program in-order", 0, "2 lines in --results.*1 was fine",
		},
		"lookup topic": {
			input + "--quiet-for 3s --topic prices:1 --setup 'minikafka produce prices 12' --only deploy@ready -- program loader", 0, "1 was fine",
		},
		"lookup topic ends with a marker": {
			input + "--quiet-for 1s --topic prices:1 --setup 'program prices' -- program loader", 1, "stopped at the end of prices.*transaction marker",
		},
		"state in its own topic": {
			"minikafka explore --topic in:1 --topic sums:1 --input in=11,200,3000 --quiet-for 3s --parallel 1 " +
				"--only kill-before-write@OffsetCommit#2 -- program summing", 3, `Duplicated: sums has .*3411.*3211.*input was applied twice`,
		},
		"state from --setup": {
			"minikafka explore --topic in:1 --topic sums:1 --setup 'minikafka produce in 11 200 3000' --quiet-for 3s --parallel 1 " +
				"--only kill-before-write@OffsetCommit#2 -- program summing", 3, `Duplicated: sums has .*3411.*3211`,
		},
		"heartbeats":        {input + "--quiet-for 3s --topic beats:1 --only deploy@ready -- program beating", 0, "1 was fine.*Not compared: beats"},
		"agent":             {agent + "program agent", 3, "Lost: .*AllISRAcks.*keeps sending"},
		"slow start":        {input + "--timeout 1s -- sleep 600", 1, "never connected.*is slow to start, raise --timeout.*make it use"},
		"endless results":   {input + "--results yes -- true", 1, "--results has printed more than"},
		"results that hang": {exploreRows + "--timeout 2s --drive true --results 'sleep 3 # $MINIKAFKA_RUN_DIR' -- sleep 600", 1, "--results has taken"},
		"too many calls":    {exploreRows + "--drive true --calls 2000000000 -- true", 2, "--calls is 2000000000, but the limit"},
		"task queue": {
			exploreRows + "--quiet-for 3s --drive 'program enqueue' --calls 3 --runs 1 --json -- program in-order",
			0, `"without_faults":{"--results":3}.*because the program offers no suitable moment: [^.]*kill-while-sending`,
		},
	}
	expectAll(t, "", all)
}
