package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// Verb is an entry of the table: a command that a running cluster executes.
type Verb struct {
	Kind Kind `json:"kind,omitempty"`
	// Undo is the verb that ends a fault or an accident.
	Undo  string `json:"undo,omitempty"`
	Group string `json:"-"`
	// Use is the verb's last word and its arguments, which are keys of argTypes. Brackets make
	// an argument optional, and dots repeat it.
	Use   string `json:"-"`
	Short string `json:"about"`
	Long  string `json:"-"`
	// Caveat is a further paragraph for the comments of the generated methods.
	Caveat string `json:"-"`
	// Flags adds the command's own flags, which are fields of the request.
	Flags func(*pflag.FlagSet, *Request) `json:"-"`

	// Receiver is set if the wrappers for other languages have a plain method for the verb: one
	// with the verb's name and arguments, and without flags or a result. Such methods are generated.
	Receiver Receiver `json:"-"`
	// Go is set if one method of package minikafka does the same with the same arguments. It is a
	// method of Node if the Receiver is [OnNode], and otherwise of Cluster. The console's Go code
	// for such a verb is generated.
	Go string `json:"-"`

	needs engine.Capability // zero if every cluster can do it
	do    action
}

// Receiver is the class that has the method for a verb.
type Receiver string

// The receivers. A method of a node passes the node as the verb's only argument.
const (
	OnNode    Receiver = "node"
	OnCluster Receiver = "cluster"
)

// action executes a verb in the cluster's process. It returns a text for people, and a value
// for --json.
type action func(*Executor, Request) (text string, value any, err error)

// Kind says what a verb does to a cluster. Verbs that only use or show it have none.
type Kind string

// The kinds of verbs.
const (
	Fault    Kind = "fault"
	Repair   Kind = "repair"
	Accident Kind = "accident"
)

// Runs reports whether the verb does something. Other verbs only have subcommands.
func (v Verb) Runs() bool { return v.do != nil }

// Param is an argument or a flag.
type Param struct {
	Name     string `json:"name"`
	Type     string `json:"type"`
	Optional bool   `json:"optional,omitempty"`
	Repeated bool   `json:"repeated,omitempty"`
	Default  string `json:"default,omitempty"`
	Help     string `json:"-"` // of a flag
}

// argTypes are the types of arguments, by their names. All others are strings.
var argTypes = map[string]string{
	"NODE": "node", "FROM": "node", "TO": "node", "BROKER": "broker", "TOPIC": "topic", "TOPIC/PARTITION": "partition",
	"TARGET": "target", "TIME": "duration", "JITTER": "duration", "SHARE": "float64", "SEED": "uint64", "NUMBER": "int", "TIMES": "int",
}

func (v Verb) args() []Param {
	args := []Param{}
	for _, word := range strings.Fields(v.Use)[1:] {
		name := strings.Trim(word, "[].")
		args = append(args, Param{
			Name: strings.ToLower(strings.NewReplacer("[", "", "{", "", "}", "", ".", "").Replace(name)), Type: cmp.Or(argTypes[name], "string"),
			Optional: word[0] == '[', Repeated: strings.Contains(word, "..."),
		})
	}
	return args
}

// CheckArgs checks the number of arguments.
func (v Verb) CheckArgs(name string, args []string) error {
	want := v.args()
	n := len(args)
	restIsOptional := n < len(want) && want[n].Optional
	lastIsRepeated := len(want) > 0 && want[len(want)-1].Repeated
	if n == len(want) || restIsOptional || (n > len(want) && lastIsRepeated) {
		return nil
	}
	_, takes, _ := strings.Cut(v.Use, " ")
	return badRequest("wrong number of arguments: use minikafka %s", strings.TrimSpace(name+" "+takes))
}

// flagSet returns the verb's flags, and writes their defaults to the request.
func (v Verb) flagSet(req *Request) *pflag.FlagSet {
	flags := pflag.NewFlagSet(req.Verb, pflag.ContinueOnError)
	if v.Flags != nil {
		v.Flags(flags, req)
	}
	return flags
}

// Entry describes a verb to programs.
type Entry struct {
	Name string `json:"name"`
	Verb
	Args    []Param `json:"args"`
	Options []Param `json:"flags"`
}

func (e Entry) String() string { return fmt.Sprintf("%-35s%-10s%s", e.Name, e.Kind, e.Short) }

// Table describes the verbs that a cluster can execute, or all if it is nil, by their names.
func Table(c cluster.Cluster) (all []Entry) {
	for _, name := range slices.Sorted(maps.Keys(Verbs)) {
		v := Verbs[name]
		possible := c == nil || engine.Of(c).Can(v.needs)
		if !v.Runs() || !possible {
			continue
		}
		e := Entry{name, v, v.args(), []Param{}}
		v.flagSet(&Request{}).VisitAll(func(f *pflag.Flag) {
			_, help := pflag.UnquoteUsage(f)
			e.Options = append(e.Options, Param{Name: f.Name, Type: f.Value.Type(), Optional: true, Default: f.DefValue, Help: help})
		})
		all = append(all, e)
	}
	return all
}

// Describe is the result of the command verbs.
func Describe() Response {
	all := Table(nil)
	return respond(shown(all, ""), all, nil)
}
