package swarm

import (
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/server/cluster"
)

// A feature is a kind of client, config or fault that a seed turns on or off.
type feature string

const (
	always feature = "always"

	idempotence  feature = "idempotence"
	transactions feature = "transactions"
	overflow     feature = "overflow" // of producer epochs
	commits      feature = "commits"  // without a member
	classic      feature = "classic"
	consumer     feature = "consumer"
	streams      feature = "streams"
	share        feature = "share"

	compaction  feature = "compaction"
	expiry      feature = "expiry" // of tombstones and markers
	retention   feature = "retention"
	flush       feature = "flush"
	bursts      feature = "bursts" // of more entries than raft sends at once
	large       feature = "large"  // records, which fill caches and buffers
	tiny        feature = "tiny"   // fetches of followers, buffers of coordinators, intervals of snapshots
	sessions    feature = "sessions"
	controllers feature = "controllers"
	minISR1     feature = "min-isr-1"
	minISR3     feature = "min-isr-3"
	extremes    feature = "extremes" // the largest and smallest values of configs
	tuning      feature = "tuning"   // of configs, while the cluster runs
	backlog     feature = "backlog"  // of several messages to a follower, with batches that are larger than one

	deletion     feature = "deletion"
	reassignment feature = "reassignment"
	powerCuts    feature = "power"
	pauses       feature = "pauses"
	cuts         feature = "cuts"
	slowDisks    feature = "slow-disks"
	badDisks     feature = "bad-disks"
	lostAnswers  feature = "lost-answers"
	reopening    feature = "reopening"
	repairs      feature = "repairs"    // of damaged and removed files
	growth       feature = "growth"     // by another broker
	recreation   feature = "recreation" // of a second topic
	scribbling   feature = "scribbling" // on responses, by a Handle

	// With unclean, faults go beyond what Kafka tolerates. The others need it.
	unclean  feature = "unclean"
	eager    feature = "eager" // unclean.leader.election.enable
	noELR    feature = "no-elr"
	meddling feature = "meddling" // with requests and transactions
)

// chances are the percentages of seeds that have a feature. What costs much is rare.
var chances = []struct {
	feature
	percent int
}{
	{idempotence, 30},
	{transactions, 60},
	{overflow, 25},
	{commits, 35},
	{classic, 12},
	{consumer, 12},
	{streams, 12},
	{share, 12},
	{compaction, 55},
	{expiry, 50},
	{retention, 20},
	{flush, 20},
	{bursts, 30},
	{large, 5},
	{tiny, 40},
	{sessions, 20},
	{controllers, 15},
	{deletion, 50},
	{reassignment, 50},
	{powerCuts, 40},
	{pauses, 35},
	{cuts, 35},
	{slowDisks, 55},
	{badDisks, 20},
	{lostAnswers, 25},
	{reopening, 12},
	{minISR1, 15},
	{minISR3, 15},
	{extremes, 20},
	{repairs, 60},
	{growth, 15},
	{recreation, 15},
	{scribbling, 15},
	{unclean, 25},
	{eager, 50},
	{noELR, 20},
	{meddling, 50},
	{tuning, 25},
	{backlog, 8},
}

type features map[feature]bool

func chooseFeatures(rng *rand.Rand) features {
	on := features{always: true}
	for _, c := range chances {
		on[c.feature] = rng.IntN(100) < c.percent
	}
	on[overflow] = on[overflow] && on[transactions]
	on[minISR3] = on[minISR3] && !on[minISR1]
	on[repairs] = on[repairs] && on[reopening]
	on[tuning] = on[tuning] && !on[recreation] // A new topic would get the tuned defaults.
	if on[unclean] {
		on[transactions] = on[transactions] || on[meddling]
		on[minISR1] = !on[minISR3] && !oneIn(rng, 3) // which loses the most
		if oneIn(rng, 2) {                           // then the model can tell the fate of every record
			on[compaction], on[retention], on[deletion] = false, false, false
		}
	} else {
		on[eager], on[noELR], on[meddling] = false, false, false
		on[powerCuts] = on[powerCuts] && !on[minISR1]
		on[repairs] = on[repairs] && !on[minISR1]
	}
	// After a loss a replica may lack a marker that the others have removed. Kafka's does too.
	on[expiry] = on[expiry] && on[compaction] && !on.harmsFiles() && !on[unclean]
	return on
}

// harmsFiles reports whether a broker may restart without records that it had.
func (on features) harmsFiles() bool { return on[powerCuts] || on[repairs] }

func (on features) String() string {
	var names []string
	for _, c := range chances {
		if on[c.feature] {
			names = append(names, string(c.feature))
		}
	}
	return strings.Join(names, " ")
}

// removesRecords reports whether a replica may never see a producer's last batch. It then cannot
// know the next sequence number, as in Kafka.
func (on features) removesRecords() bool { return on[compaction] || on[retention] || on[deletion] }

// A partition is one of the topic for records, or the only one of an internal topic.
type partition struct {
	topic  string
	number int32
}

func (p partition) String() string { return fmt.Sprint(p.topic, "/", p.number) }

const (
	brokers       = 4 // at first
	topic         = "t"
	retentionTime = 6 * time.Second
	sessionMs     = 1500 // of all members of groups
)

var (
	data             = []partition{{topic, 0}, {topic, 1}}
	consumerOffsets  = partition{"__consumer_offsets", 0}
	transactionState = partition{"__transaction_state", 0}
	shareState       = partition{"__share_group_state", 0}
)

// partitions returns the partitions that the clients use.
func (on features) partitions() []partition {
	all := []partition{data[0], data[1]}
	if on[transactions] || on[commits] || on[classic] || on[consumer] || on[streams] || on[share] {
		all = append(all, consumerOffsets)
	}
	if on[transactions] {
		all = append(all, transactionState)
	}
	if on[share] {
		all = append(all, shareState)
	}
	return all
}

func (on features) options(rng *rand.Rand, logger *slog.Logger) cluster.Options {
	o := cluster.NewOptions()
	o.Brokers = brokers
	o.Network = network.NewPipes()
	o.Seed = rng.Uint64()
	o.Logger = logger
	o.CheckInvariants = true
	o.Configs = on.brokerConfigs(rng)
	o.Topics = []cluster.Topic{{
		Name: topic, Partitions: len(data), Configs: on.topicConfigs(),
		Replicas: map[int32][]int32{0: {0, 1, 2}, 1: {1, 2, 3}},
	}}
	if on[tuning] {
		o.Topics = append(o.Topics, cluster.Topic{Name: tuned.topic, Partitions: 1, Replicas: map[int32][]int32{0: {2, 3, 0}}})
	}
	o.AcceptLoss = on[repairs]
	if on[extremes] {
		addExtremes(rng, o.Configs)
	}
	if on[noELR] {
		o.Features = map[string]int16{"eligible.leader.replicas.version": 0}
	}
	if on[controllers] {
		o.Controllers = 3
	}
	if on[sessions] { // as with Kafka's timings, only the end of its session reveals a crashed broker
		o.Timings.FenceOnDisconnect = false
		o.Timings.WaitForOldSession = true
	}
	return o
}

func (on features) topicConfigs() map[string]string {
	configs := map[string]string{"segment.ms": "100"}
	if on[compaction] {
		configs["cleanup.policy"] = "compact,delete"
	}
	if on[retention] {
		configs["retention.ms"] = fmt.Sprint(retentionTime.Milliseconds())
	}
	if on[flush] {
		configs["flush.messages"] = "20"
	}
	return configs
}

func (on features) brokerConfigs(rng *rand.Rand) map[string]string {
	configs := map[string]string{
		"min.insync.replicas":     "2",
		"replica.lag.time.max.ms": pick(rng, "500", "2000", "5000"),

		"offsets.topic.num.partitions":                 "1",
		"transaction.state.log.num.partitions":         "1",
		"share.coordinator.state.topic.num.partitions": "1",

		"group.min.session.timeout.ms":            strconv.Itoa(sessionMs),
		"group.share.min.record.lock.duration.ms": "1000",
		"group.share.record.lock.duration.ms":     "1000",
		"group.share.delivery.count.limit":        "10",
	}
	for _, kind := range []string{"consumer", "streams", "share"} {
		configs["group."+kind+".min.session.timeout.ms"] = strconv.Itoa(sessionMs)
		configs["group."+kind+".session.timeout.ms"] = strconv.Itoa(sessionMs)
	}
	if on[minISR1] {
		configs["min.insync.replicas"] = "1"
		configs["transaction.state.log.min.isr"] = "1"
	}
	if on[minISR3] {
		configs["min.insync.replicas"] = "3"
	}
	if on[eager] {
		configs["unclean.leader.election.enable"] = "true"
	}
	if on[compaction] { // of the internal topics too
		configs["log.roll.ms"] = "500"
		configs["log.cleaner.backoff.ms"] = "200"
		configs["log.cleaner.min.cleanable.ratio"] = pick(rng, "0.01", "0.1")
	}
	if on[retention] {
		configs["log.retention.check.interval.ms"] = "700"
	}
	if on[backlog] {
		configs["replica.fetch.max.bytes"] = "50000"
	}
	if on[tiny] {
		configs["replica.fetch.max.bytes"] = "2000"
		configs["offsets.load.buffer.size"] = "200"
		configs["transaction.state.log.load.buffer.size"] = "200"
		configs["share.coordinator.load.buffer.size"] = "200"
		configs["share.coordinator.snapshot.update.records.per.snapshot"] = "3"
		configs["replica.high.watermark.checkpoint.interval.ms"] = "100"
	}
	return configs
}

// extremeConfigs are the largest and smallest values of configs that lose no records and refuse no requests.
var extremeConfigs = []struct {
	name  string
	value int64
}{
	{"log.cleaner.delete.retention.ms", math.MaxInt64},
	{"log.cleaner.max.compaction.lag.ms", 1},
	{"log.cleaner.min.compaction.lag.ms", math.MaxInt64},
	{"log.cleaner.backoff.ms", math.MaxInt64},
	{"log.retention.ms", math.MaxInt64},
	{"log.retention.bytes", math.MaxInt64},
	{"log.retention.check.interval.ms", math.MaxInt64},
	{"log.roll.ms", math.MaxInt64},
	{"log.roll.ms", 1},
	{"log.flush.interval.ms", math.MaxInt64},
	{"log.flush.interval.messages", 1},
	{"log.message.timestamp.after.max.ms", math.MaxInt64},
	{"offsets.retention.minutes", math.MaxInt32},
	{"offsets.retention.check.interval.ms", math.MaxInt64},
	{"offsets.load.buffer.size", 1},
	{"transaction.state.log.load.buffer.size", 1},
	{"producer.id.expiration.ms", math.MaxInt32},
	{"transactional.id.expiration.ms", math.MaxInt32},
	{"transaction.max.timeout.ms", math.MaxInt32},
	{"replica.fetch.max.bytes", 1},
	{"replica.fetch.max.bytes", math.MaxInt32},
	{"replica.high.watermark.checkpoint.interval.ms", math.MaxInt64},
	{"connections.max.idle.ms", math.MaxInt64},
	{"message.max.bytes", math.MaxInt32},
}

func addExtremes(rng *rand.Rand, configs map[string]string) {
	for range 6 {
		c := pick(rng, extremeConfigs...)
		configs[c.name] = fmt.Sprint(c.value)
	}
	if configs["log.cleaner.min.compaction.lag.ms"] != "" { // The maximum may not be smaller.
		delete(configs, "log.cleaner.max.compaction.lag.ms")
	}
}

func pick[T any](rng *rand.Rand, of ...T) T { return of[rng.IntN(len(of))] }

func oneIn(rng *rand.Rand, n int) bool { return rng.IntN(n) == 0 }

func sleep(ms int) { time.Sleep(time.Duration(ms) * time.Millisecond) }
