package control

import (
	"fmt"
	"math"
	"strings"

	"github.com/spf13/pflag"
)

// Verb is a command that a running cluster executes.
type Verb struct {
	Group            string
	Use, Short, Long string
	least, most      int // arguments; most may be anyNumber
	// Flags adds the command's own flags, which are fields of the request.
	Flags func(*pflag.FlagSet, *Request)
	// do executes the command in the cluster's process. It returns a text for people, and a
	// value for --json.
	do func(*Executor, Request) (text string, value any, err error)
}

// Runs reports whether the verb does something. Other verbs only have subcommands.
func (v Verb) Runs() bool { return v.do != nil }

const anyNumber = math.MaxInt

// CheckArgs checks the number of arguments.
func (v Verb) CheckArgs(name string, args []string) error {
	if v.least <= len(args) && len(args) <= v.most {
		return nil
	}
	_, takes, _ := strings.Cut(v.Use, " ")
	return fmt.Errorf("wrong number of arguments: use minikafka %s", strings.TrimSpace(name+" "+takes))
}

// The groups of commands in the help.
const (
	OfClusters = "Run a cluster:"
	OfRecords  = "Topics and records:"
	OfState    = "Look inside, and wait:"
	OfNodes    = "Break and repair nodes:"
	OfRest     = "Break and repair the rest:"
)

const nodeHelp = `A node is one of these:

    1               broker 1
    orders/0        the leader of this partition; for restart and resume, the brokers with a replica of it that are
                    down or paused
    controller      the active controller; for restart and resume, the one that is down or paused
    controller:1    controller 1

With --json the result names the nodes in the same way.`

const diskHelp = `Make a broker's disk slow, full or faulty. Without a FAULT the disk works again.

    slow-writes=TIME, slow-syncs=TIME, slow-reads=TIME    each takes longer, such as 50ms
    fail-write=N, fail-sync=N, fail-read=N                the N-th one from now fails
    full-after=BYTES                                      the disk is full after so many bytes of records

After the first error the broker answers KAFKA_STORAGE_ERROR and halts, as Kafka does
when its last log directory has failed.`

// Verbs are all commands of a running cluster. "fault add" is a subcommand of "fault".
var Verbs = map[string]Verb{
	"status": {Group: OfState, Use: "status", Short: "Show nodes, links and partitions", do: (*Executor).status},
	"groups": {
		Group: OfState, Use: "groups [GROUP]", most: 1, do: (*Executor).groups,
		Short: "Show consumer groups, or one of them: members, assignment, offsets",
	},
	"transactions": {
		Group: OfState, Use: "transactions [ID]", most: 1, do: (*Executor).transactions,
		Short: "Show transactional producers, or one of them",
	},
	"audit": {
		Group: OfState, Use: "audit [TOPIC...]", most: anyNumber, do: (*Executor).audit,
		Short: "Show which records were lost, duplicated or reordered, and why",
		Long: "Show which records were lost, duplicated or reordered since the cluster started, what did it, and which\n" +
			"setting would have prevented it: in all topics, or in some.",
	},
	"stats": {
		Group: OfState, Use: "stats [reset]", most: 1, do: (*Executor).stats,
		Short: "Show how many records and bytes producers put into a batch, or reset the numbers",
	},
	"wait": {Group: OfState, Use: "wait", Short: "Wait until the cluster is in a state"},
	"wait healthy": {
		Use: "healthy", Short: "Wait until every partition has a leader, and all replicas on running brokers are in sync",
		Flags: timeoutFlag, do: (*Executor).waitHealthy,
	},
	"wait leader": {
		Use: "leader TOPIC/PARTITION", least: 1, most: 1, Flags: timeoutFlag, do: (*Executor).waitLeader,
		Short: "Wait until a partition has a leader that serves clients",
	},
	"wait isr": {
		Use: "isr TOPIC/PARTITION [BROKER...]", least: 1, most: anyNumber, Flags: timeoutFlag, do: (*Executor).waitISR,
		Short: "Wait until exactly these replicas of a partition are in sync, by default all",
	},

	"topics": {Group: OfRecords, Use: "topics", Short: "List, create or delete topics", do: (*Executor).topics},
	"topics create": {
		Use: "create TOPIC...", least: 1, most: anyNumber, do: (*Executor).createTopics,
		Short: "Create topics: name:partitions, name:partitions:replicas, or where each replica is",
		Long:  "Create topics.\n\n" + topicHelp,
		Flags: func(flags *pflag.FlagSet, req *Request) {
			flags.StringArrayVar(&req.Configs, "set", nil, "a config of the topics: `key=value`; may be repeated")
		},
	},
	"topics delete": {
		Use: "delete NAME...", least: 1, most: anyNumber, do: (*Executor).deleteTopics,
		Short: "Delete topics",
	},
	"produce": {
		Group: OfRecords, Use: "produce TOPIC[/PARTITION] [VALUE...]", least: 1, most: anyNumber, Flags: produceFlags,
		do:    (*Executor).produce,
		Short: "Write records: each VALUE, or each line of standard input",
		Long:  produceHelp,
	},
	"records": {
		Group: OfRecords, Use: "records TOPIC[/PARTITION]", least: 1, most: 1, Flags: recordsFlags,
		do:    (*Executor).records,
		Short: "Print the values of records",
		Long:  recordsHelp,
	},

	"crash": {
		Group: OfNodes, Use: "crash NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Kill a node: what it has written stays in its file", Long: nodeHelp,
	},
	"power-off": {
		Group: OfNodes, Use: "power-off NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Turn off a node's power: it loses what was not synced to disk", Long: nodeHelp,
	},
	"shutdown": {
		Group: OfNodes, Use: "shutdown NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Shut a node down cleanly: other brokers lead before it ends", Long: nodeHelp,
	},
	"restart": {
		Group: OfNodes, Use: "restart NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Start a node again with its address and files", Long: nodeHelp,
	},
	"pause": {
		Group: OfNodes, Use: "pause NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Freeze a node, as with SIGSTOP or a long garbage collection", Long: nodeHelp,
	},
	"resume": {
		Group: OfNodes, Use: "resume NODE...", least: 1, most: anyNumber, do: (*Executor).onNodes,
		Short: "Let a paused node continue", Long: nodeHelp,
	},
	"add": {
		Group: OfNodes, Use: "add", do: (*Executor).add,
		Short: "Start another broker; it has no partitions until topics are created or moved",
	},
	"remove": {
		Group: OfNodes, Use: "remove BROKER", least: 1, most: 1, do: (*Executor).remove,
		Short: "Move a broker's replicas to others, and shut it down for ever",
	},
	"disk": {
		Group: OfNodes, Use: "disk BROKER [FAULT=VALUE]...", least: 1, most: anyNumber, do: (*Executor).disk,
		Short: "Make a broker's disk slow, full or faulty, or let it work again", Long: diskHelp,
	},

	"cut": {
		Group: OfRest, Use: "cut FROM TO", least: 2, most: 2, do: (*Executor).onLink,
		Short: "Stop messages from one node to another", Long: nodeHelp,
	},
	"delay": {
		Group: OfRest, Use: "delay FROM TO TIME [JITTER]", least: 3, most: 4, do: (*Executor).onLink,
		Short: "Delay messages from one node to another",
		Long: "Delay messages from one node to another by TIME, such as 50ms, and a random time of up to JITTER.\n" +
			"With a TIME of 0 the link is fast again.\n\n" + nodeHelp,
	},
	"lose": {
		Group: OfRest, Use: "lose FROM TO SHARE", least: 3, most: 3, do: (*Executor).onLink,
		Short: "Lose packets from one node to another",
		Long: "Lose a share of the packets from one node to another: 0.1 is a tenth, 0 ends the loss. TCP sends lost\n" +
			"packets again, so messages are late, and some connections break.\n\n" + nodeHelp,
	},
	"split": {
		Group: OfRest, Use: "split NODE...", least: 1, most: anyNumber, do: (*Executor).split,
		Short: "Cut the links between these nodes and all others",
		Long:  "Cut the links between these nodes and all others, until heal. Clients still reach every broker.\n\n" + nodeHelp,
	},
	"heal": {Group: OfRest, Use: "heal", Short: "Let all links work again", do: (*Executor).heal},
	"hold": {
		Group: OfRest, Use: "hold TOPIC/PARTITION", least: 1, most: 1, do: (*Executor).hold,
		Short: "Stop a partition's followers from copying",
	},
	"release": {
		Group: OfRest, Use: "release TOPIC/PARTITION", least: 1, most: 1, do: (*Executor).release,
		Short: "Let a partition's followers copy again",
	},
	"elect": {
		Group: OfRest, Use: "elect TOPIC/PARTITION", least: 1, most: 1, do: (*Executor).elect,
		Short: "Elect a partition's preferred leader",
		Long:  "Elect a partition's preferred leader. With --unclean, elect any running replica if there is no leader.",
		Flags: func(flags *pflag.FlagSet, req *Request) {
			flags.BoolVar(&req.Unclean, "unclean", false, "elect a replica that is not in sync; records may be lost")
		},
	},
	"chaos": {
		Group: OfRest, Use: "chaos TIME [SEED]", least: 1, most: 2, do: (*Executor).chaos,
		Short: "Cause random faults for some time, then end them all",
		Long: "Cause random faults of nodes, links, disks and requests for a TIME such as 1m, then end them all. The seed,\n" +
			"by default 1, decides what happens; the command prints the plan and returns. With a TIME of 0 the running\n" +
			"chaos ends early.",
	},
	"fault":        {Group: OfRest, Use: "fault", Short: "Let requests of clients fail", Long: faultHelp},
	"fault add":    {Use: "add", Short: "Let requests fail", Long: faultAddHelp, Flags: faultFlags, do: (*Executor).addFault},
	"fault list":   {Use: "list", Short: "Show the faults, and how many requests each has met", do: (*Executor).listFaults},
	"fault remove": {Use: "remove {NUMBER...|all}", Short: "End faults, and the delays they cause", least: 1, most: anyNumber, do: (*Executor).removeFaults},
	"fault wait": {
		Use: "wait NUMBER [TIMES]", least: 1, most: 2, do: (*Executor).waitFault,
		Short: "Wait until a fault has met a number of requests, by default one",
	},
}
