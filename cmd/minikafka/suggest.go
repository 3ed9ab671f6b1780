package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/spelling"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// usualFlags are flags of Kafka's tools and of kcat, with what to do instead.
var usualFlags = map[string]string{
	"bootstrap-server": "commands find the running cluster by themselves, or with --control",
	"from-beginning":   "records always begins at the start",
	"topic":            "name the topic as an argument",
	"group":            "name the group as an argument",
	"partition":        "name the partition as an argument, such as orders/0",
	"replicas":         "write the topic as name:partitions:replicas",
	"port":             "use --listen 127.0.0.1:PORT",
}

const inBackground = "serve stays in the foreground: start it with & at the end, and then run minikafka wait healthy"

// usualFlagsOf has such flags of single commands.
var usualFlagsOf = map[string]map[string]string{
	"minikafka serve": {"d": inBackground, "detach": inBackground, "daemon": inBackground},
	"minikafka topics alter": {
		"partitions":         "topics alter changes only configs, so add partitions with an admin client or kafka-topics.sh",
		"replication-factor": "topics alter changes only configs, so change replicas with an admin client or kafka-reassign-partitions.sh",
	},
}

// noSubcommand checks the arguments of a command that takes only subcommands: an argument is a name that none of them has.
func noSubcommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	advice := "see " + cmd.CommandPath() + " --help"
	if meant := similar(args[0], names); len(meant) > 0 {
		advice = "did you mean " + strings.Join(meant, " or ") + "?"
	} else if cmd.HasParent() {
		advice += ", or choose from " + strings.Join(names, ", ")
	}
	if !cmd.HasParent() && slices.Contains([]string{"stop", "down"}, args[0]) {
		advice += " These stop one node. To stop the whole cluster, send SIGINT (Ctrl-C) or SIGTERM to minikafka serve."
	}
	return fmt.Errorf("unknown command %q: %s", args[0], advice)
}

// adviseOnFlag says what to write instead of an unknown flag.
func adviseOnFlag(cmd *cobra.Command, name string) string {
	names := lists.Map(offeredFlags(cmd), func(f *pflag.Flag) string { return f.Name })
	help := "see " + cmd.CommandPath() + " --help"
	if meant := similar(name, names); len(meant) > 0 {
		flags := lists.Map(meant, func(name string) string { return "--" + name })
		return "did you mean " + strings.Join(flags, " or ") + "? Otherwise " + help
	}
	if advice := cmp.Or(usualFlagsOf[cmd.CommandPath()][name], usualFlags[name]); advice != "" {
		return advice + "; " + help
	}
	if mayBeConfig(name) && slices.Contains(names, "set") {
		return "for a Kafka config, write --set=NAME=VALUE; " + help
	}
	return help
}

// mayBeConfig reports whether an unknown flag may be meant to set a Kafka config. --override is the flag of kafka-server-start.sh.
func mayBeConfig(flag string) bool {
	name := strings.NewReplacer("-", ".", "_", ".").Replace(strings.ToLower(flag))
	isKnown := configs.IsBroker(name) || configs.Lookup(configs.Topic, name) != nil
	return isKnown || strings.Contains(flag, ".") || flag == "override"
}

// similar returns the names that a word may stand for: minikafka's words for a usual one, or else the names that it
// nearly spells, or else those that contain it.
func similar(word string, names []string) (meant []string) {
	word = strings.ReplaceAll(strings.ToLower(word), "_", "-")
	for _, name := range control.UsualWords[word] {
		if slices.Contains(names, name) {
			meant = append(meant, name)
		}
	}
	if len(meant) == 0 {
		meant = spelling.Nearest(word, names)
	}
	if len(meant) == 0 && len(word) >= 3 {
		meant = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
			return !strings.Contains(name, word) && !strings.HasPrefix(word, name+"-")
		})
	}
	return meant
}
