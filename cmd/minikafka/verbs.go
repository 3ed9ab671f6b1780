package main

import (
	"fmt"
	"maps"
	"os/signal"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/control"
	"github.com/minikafka/minikafka/server/cluster"
)

// clientOptions are the flags of all commands.
type clientOptions struct {
	env     environment
	control string
	test    string
	json    bool
}

// sender sends a request and prints the result.
type sender func(*cobra.Command, *clientOptions, control.Request) error

// newSender returns the sender of a verb, and adds the flags that only the sender reads.
func newSender(verb string, flags *pflag.FlagSet) sender {
	switch verb {
	case "audit":
		var f auditFlags
		f.add(flags)
		return f.send
	case "expect":
		return askExpect
	case "sent":
		return askSent
	case "produce":
		return produceSender(flags)
	case "events":
		return askEvents
	case "groups", "transactions":
		return askByID
	case "records":
		return askRecords
	case "wait healthy", "wait leader", "wait isr", "wait coordinator", "wait group":
		return askWait
	default:
		return ask
	}
}

// addVerbs adds the commands of verbs to the root command.
func addVerbs(root *cobra.Command, o *clientOptions) {
	root.AddCommand(&cobra.Command{
		Use: "verbs", Short: "List what a cluster can be asked to do; with --json, with the types of arguments", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.print(cmd, control.Describe()) },
	})
	cmds := map[string]*cobra.Command{"": root}
	for _, name := range slices.Sorted(maps.Keys(control.Verbs)) { // parents come first
		cmds[name] = newVerb(name, control.Verbs[name], o)
		parent, _, sub := strings.Cut(name, " ")
		if !sub {
			parent = ""
		} else if parent == "groups" {
			showGroupOfItsName(cmds[name], cmds[parent], o)
		} else {
			cmds[parent].Args = noSubcommand
		}
		cmds[parent].AddCommand(cmds[name])
	}
}

// showGroupOfItsName lets a subcommand of groups without arguments show the group that has its name: any word is the id
// of a group.
func showGroupOfItsName(sub, groups *cobra.Command, o *clientOptions) {
	run := sub.RunE
	sub.Args = cobra.ArbitraryArgs
	sub.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return run(cmd, args)
		}
		if !o.json {
			warn(cmd.ErrOrStderr(), "this shows the group %q; to %[1]s a group, use minikafka groups %s", cmd.Name(), cmd.Use)
		}
		return groups.RunE(cmd, []string{cmd.Name()})
	}
}

// newVerb returns the command that asks a running cluster to execute the verb.
func newVerb(name string, v control.Verb, o *clientOptions) *cobra.Command {
	cmd := &cobra.Command{
		Use: v.Use, Short: v.Short, Long: v.Long, GroupID: v.Group,
		Hidden: name == "unchecked", // It serves the packages for other languages.
		Args:   func(_ *cobra.Command, args []string) error { return v.CheckArgs(name, withoutDescribe(name, args)) },
	}
	req := control.Request{Verb: name}
	if v.Flags != nil {
		v.Flags(cmd.Flags(), &req)
	}
	send := newSender(name, cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !v.Runs() {
			names := lists.Map(cmd.Commands(), (*cobra.Command).Name)
			return fmt.Errorf("%s: choose %s, or see %s --help", name, strings.Join(names, ", "), cmd.CommandPath())
		}
		signal.Reset(endSignals()...) // there is nothing to clean up
		req.Args = withoutDescribe(name, args)
		return send(cmd, o, req)
	}
	return cmd
}

// withoutDescribe turns "groups describe ID" into "groups ID", and does the same for transactions.
func withoutDescribe(verb string, args []string) []string {
	takesID := verb == "groups" || verb == "transactions"
	if takesID && len(args) == 2 && args[0] == "describe" {
		return args[1:]
	}
	return args
}

// ask sends a request to the running cluster and prints the result.
func ask(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	resp, err := o.call(cmd.Context(), req, nil)
	if err != nil {
		return err
	}
	return o.print(cmd, resp)
}

// askByID is ask, but warns if the group or the transactional id is unknown. Kafka describes such an id as Dead, which
// would make a typing error look like a group. The word list shows all ids, unless it is one itself.
func askByID(cmd *cobra.Command, o *clientOptions, req control.Request) error {
	if len(req.Args) == 0 {
		return ask(cmd, o, req)
	}
	var described struct{ State string }
	resp, err := o.call(cmd.Context(), req, &described)
	if err != nil {
		return err
	}
	unknown := described.State == cluster.DeadGroup // the same as DeadTransaction
	if unknown && req.Args[0] == "list" {
		req.Args = nil
		return ask(cmd, o, req)
	}
	if unknown && !o.json {
		warn(cmd.ErrOrStderr(), "the cluster does not know the id %q: minikafka %s lists all", req.Args[0], req.Verb)
	}
	return o.print(cmd, resp)
}
