package reportcard_test

// These causes have no test of their own.
const (
	missesTruncation = "it [does not notice a truncation](FOUND.md#consumers-miss-records-get-them-again-or-hang)"
	readsAborted     = "it [ignores the list of aborted transactions](FOUND.md#consumers-miss-records-get-them-again-or-hang)"
	keepsConnection  = "it [keeps a silent connection](FOUND.md#producers-hang)"
	fetchesTwice     = "after a change of leader, the retry of an old fetch and a new fetch read the same partition"
)

var librdkafkaCauses = map[string]string{
	"duplicated": "`LibrdkafkaDuplicatesRecords`", "recreated-topic: producer stuck": "`LibrdkafkaMissesARecreatedTopic`",
}

// knownCauses explain the results of each library that are not ok. A key is a problem, or more precisely "ROW: PROBLEM". Without
// a problem, the outcome takes its place. Most causes are tests of integration/defects.
var knownCauses = map[string]map[string]string{
	"sarama": {
		"refused": "`SaramaGivesUpRecordsWhenClosed`", "skipped": missesTruncation,
	},
	"kafka-go": {
		"duplicated": "it has no idempotent producer", "refused": "`KafkaGoGivesUpWithoutALeader`",
		"skipped": missesTruncation, "read though aborted": readsAborted, "invented": readsAborted,
		"unread": "probably `KafkaGoForgetsThatItIsAMember`",
	},
	"confluent-kafka-go": librdkafkaCauses,
	"confluent-kafka":    librdkafkaCauses,
	"kafka-python": {
		"producer stuck": "`KafkaPythonForgetsToCommit`",
	},
	"aiokafka": {
		"unread": "`AiokafkaAsksAFormerLeader`", "skipped": missesTruncation,
	},
	"kafkajs": {
		"lost": "`KafkajsLosesRecords`", "refused": "`KafkajsReusesSequenceNumbers`",
		"producer stuck": "`KafkajsReusesSequenceNumbers`", "duplicated": "it repeats the stored part of a failed call",
		"hung-leader: producer stuck": "`KafkajsStaysWithAHungLeader`", "producer crashed": "`KafkajsNeverStartsATransactionAgain`",
		"skipped": missesTruncation, "silent-connection: producer stuck": keepsConnection,
		"hung-leader: lost": "probably `KafkajsReusesSequenceNumbers`",
	},
	"platformatic": {
		"producer stuck": "`PlatformaticNeverFindsTheNewLeader`", "unread": "`PlatformaticAsksWithAnOldEpoch`",
		"skipped": "`PlatformaticMissesATruncation`", "read again": fetchesTwice,
		"all-brokers-lose-power: unread": "its stream fails, and the JoinGroup of the next consumer times out",
	},
}
