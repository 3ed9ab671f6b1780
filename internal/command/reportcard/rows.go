package reportcard

import (
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

// row is a row of the report card.
type row struct {
	name, description string
	// needs is "" if every client gets the row. With Transactions, the producer sends each record in a transaction.
	needs Ability
	// happens breaks the cluster and repairs it, while the client produces and consumes.
	happens func(r *run) error
	// before, if set, prepares the cluster before the client starts.
	before func(r *run) error
	// configs are further configs of the cluster.
	configs map[string]string
	// second, if set, is another run, which follows if the first one is ok.
	second *row
	// timeout replaces defaultTimeout.
	timeout time.Duration
	// mayFail is set if the producer may report errors.
	mayFail bool
	// deletes is set if the topic is deleted. No consumer runs then, because its offsets would be those of the old topic.
	deletes bool
	// upgrades is set if the cluster must not start as the latest version.
	upgrades bool
	// writes is set if the card writes the records, and no producer runs.
	writes bool
	// truncates is set if the topic must be able to lose records in an unclean election.
	truncates bool
}

// orders returns the topic with which the row begins.
func (w row) orders() cluster.Topic {
	if w.truncates {
		return lopsidedOrders()
	}
	return orders()
}

var rows = []row{
	{
		name: "leader-crash", happens: leaderCrash,
		description: "The leader of a partition crashes. Another broker takes over, and the first one returns.",
	},
	{
		name: "coordinator-crash", happens: coordinatorCrash, needs: Groups,
		description: "The coordinator of the consumer group crashes and returns.",
	},
	{
		name: "preferred-election", happens: preferredElection,
		description: "A restarted broker becomes the leader again.",
	},
	{
		// The session outlasts the wait for the client, so that the elected broker is not fenced.
		name: "late-election", happens: lateElection, configs: map[string]string{"broker.session.timeout.ms": "20000"},
		description: "A broker is elected leader, but learns of it a moment after the clients do.",
	},
	{
		name: "lost-answer", happens: lostAnswer,
		description: "Records are stored, but the connection breaks before the response.",
	},
	{
		name: "error-and-lost-answer", happens: errorAndLostAnswer,
		description: "A broker refuses the records for one partition, while the response for another one is lost.",
	},
	{
		name: "all-brokers-down", happens: allDown,
		description: "All brokers crash, and return after a moment.",
	},
	{
		name: "pause", happens: pause,
		description: "The leader of a partition hangs until another one is elected, and then continues.",
	},
	{
		name: "rebalance-during-a-crash", happens: rebalanceDuringCrash, needs: Groups,
		description: "A second consumer joins the group while the group's coordinator crashes.",
	},
	{
		name: "all-brokers-lose-power", happens: powerCut,
		description: "All brokers lose power, and with it the records that were not yet synced to disk. " +
			"The client is not blamed for those, but must deliver all later ones.",
	},
	{
		name: "connection-resets", happens: connectionResets,
		description: "All client connections are reset several times.",
	},
	{
		name: "transaction-coordinator-crash", happens: transactionCoordinatorCrash, needs: Transactions,
		description: "The producer sends each record in a transaction. The coordinator of its transactions crashes and returns.",
	},
	{
		name: "aborted-transactions", happens: abortedTransactions, writes: true, needs: ReadCommitted,
		description: "Two of minikafka's own producers commit and abort transactions, while a leader crashes. One aborted transaction is larger " +
			"than a fetch. The consumer must return exactly the committed records.",
	},
	{
		name: "log-truncation", before: spareCoordinator, happens: logTruncation, writes: true, truncates: true,
		description: "An unclean election removes records that the consumer has read, and new records get their offsets. " +
			"The consumer must go back, and miss none of the new ones.",
	},
	{
		name: "rolling-upgrade", happens: rollingUpgrade, upgrades: true,
		second: &row{before: upgradeEarly, happens: rollback, upgrades: true},
		description: "The brokers start as Kafka 3.9, or as your --kafka-version if that is before 4.4. One by one they are upgraded to 4.4, and then rolled back. " +
			"In a second run, the client starts between the upgrade and the rollback.",
	},
	{
		name: "new-address", happens: newAddress,
		description: "A broker restarts on another port, keeps its id and its records, and becomes the leader again.",
	},
	{
		name: "recreated-topic", happens: recreatedTopic, deletes: true, mayFail: true,
		description: "After two leader changes, the topic is deleted and created again. The producer must deliver again, or report that its topic is gone.",
	},
	{
		// The timeout outlasts the minute after which clients usually give up a request.
		name: "silent-connection", happens: silentConnections, mayFail: true, timeout: 2 * time.Minute,
		description: "One connection of the producer and one of the consumer go silent, as behind a load balancer, while the brokers stay healthy. " +
			"Records may time out, but the client must connect again.",
	},
	{
		// The timeout outlasts the five minutes after which clients usually give up a record, or refresh their metadata.
		name: "hung-leader", happens: hungLeader, mayFail: true, timeout: 6 * time.Minute,
		description: "The leader of a partition hangs with open connections, and never returns. Records may time out, but the client must find the new leader.",
	},
}
