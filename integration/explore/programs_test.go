package explore_test

// input returns flags that fill the topic "in", and more.
func input(more ...string) []string {
	return append(more, "--topic=in:1", "--setup=minikafka produce in a b c")
}

const threeRows = `--check=test $(sort -u "$MINIKAFKA_RUN_DIR/rows" | wc -l) = 3`

// tooShort is a wait that an outage always outlasts. A failover does so only on a busy machine.
const tooShort = "^no-leader.*Lost.*Flush "

// careless programs have a mistake each.
var careless = []program{
	{file: "confluent.py", name: "acks_1", want: "Lost.*acks=all", sample: true},
	{file: "confluent.py", name: "short_flush", want: tooShort},
	{file: "Programs.java", name: "acks1", want: "Lost.*acks=all"},
	{file: "golang", name: "franz_bulk", want: "Lost.*Acks"},
	{file: "golang", name: "sarama_defaults", want: "Lost.*WaitForAll"},
	{file: "golang", name: "kafkago_defaults", want: "Lost.*RequireAll"},
	{file: "confluent.py", name: "sink_commits_first", want: "Check.*commit only what is stored", flags: input("--parallel=8", threeRows)},
	{file: "confluent.py", name: "commits_offset_of_last_record", want: "Duplicated.*offset after the last record", flags: input()},
	{file: "confluent.py", name: "new_group_at_each_start", want: "Duplicated.*same group.id", flags: input()},
	{file: "kafka_python.py", name: "sends_again", want: "Duplicated.*instead of sending again"},
	{file: "aio.py", name: "defaults", want: `Lost.*acks="all"`},
	{file: "Programs.java", name: "shortClose", want: tooShort},
	{file: "golang", name: "franz_ignores_commit", want: "Lost.*each send and commit"},
	{file: "golang", name: "kafkago_read_message", want: "Lost.*Commit an offset only when", flags: input()},
}

const atLeastOnce = "--fail-on=lost,reordered,hung"

// correct programs lose no record without saying so.
var correct = []program{
	{file: "confluent.py", name: "random_ids"},
	{file: "Programs.java", name: "exactlyOnce", flags: input()},
	{file: "golang", name: "franz_service", flags: input()},
	{file: "golang", name: "franz_transaction"},
	{file: "Programs.java", name: "defaults"},
	{file: "golang", name: "franz_stops_when_idle", flags: input()},
	{file: "golang", name: "sarama_steady", topic: "orders:1", flags: []string{atLeastOnce}},
}

// at returns flags that go straight to some runs.
func at(runs string, more ...string) []string { return append(more, "--only="+runs, "--timeout=30s") }

const oneLeader = "orders=0:1:2,0:1:2"

// defects are correct programs that meet a defect of docs/evidence/FOUND.md.
var defects = []program{
	{file: "kafkajs.js", name: "two_partitions", want: "Lost.*library can also be the cause", flags: at("leader-moves@orders/0#1")},
	{file: "kafkajs.js", name: "two_partitions", want: "Lost.*sequence numbers", flags: at("crash-before-answer@orders/0#1")},
	{file: "kafkajs.js", name: "two_partitions", want: "Duplicated", flags: at("too-few-replicas@orders/0#1")},
	{file: "kafkajs.js", name: "transactions", want: "gave-up.*COMMITTING", flags: at("crash-before-answer@EndTxn#1")},
	{file: "platformatic.js", name: "two_partitions", release: "@platformatic/kafka@2.15.0", want: "Hung", topic: oneLeader, flags: at("leader-moves@orders/1#2")},
	{file: "platformatic.js", name: "steady", want: "Reordered", topic: oneLeader, flags: at("too-few-replicas@orders/0#2")},
	{file: "platformatic.js", name: "steady", release: "@platformatic/kafka@2.15.0", want: "Lost.*sequence numbers.*wait for the result of each", topic: oneLeader, flags: at("unclean-election@orders/0#1")},
	{file: "platformatic.js", name: "exactly_once", want: "Duplicated", flags: at("kill-before-answer@EndTxn#1", input()...)},
	{file: "confluent.py", name: "pipeline", want: "Hung", flags: at("leader-moves@OffsetFetch#1", input()...)},
	{file: "confluent.py", name: "exactly_once", want: "Hung", flags: at("no-leader@TxnOffsetCommit#3", input()...)},
	{file: "kafka_python.py", name: "transaction", want: "Hung", flags: []string{"--runs=24", "--timeout=30s"}},
	{file: "aio.py", name: "transaction", want: "Lost", flags: []string{"--runs=40"}},
	{file: "golang", name: "sarama_steady", release: "github.com/IBM/sarama@v1.47.0", want: "Reordered", topic: "orders:1", flags: []string{atLeastOnce, "--runs=48"}},
	{file: "golang", name: "sarama_steady", release: "github.com/IBM/sarama@v1.60.0", want: "Hung", topic: "orders:1", flags: []string{atLeastOnce, "--runs=48"}},
	{file: "aio.py", name: "short_timeout", want: "gave-up.*OutOfOrderSequence", flags: at("no-leader@orders/0#2")},
	{file: "golang", name: "sarama_async", want: "gave-up.*shutting down", flags: []string{"--runs=16"}},
	{file: "golang", name: "kafkago_patient", want: "gave-up.*has no leader", flags: at("no-leader@orders/0#1", "--outage=15s")},
}
