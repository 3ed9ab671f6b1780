package configs

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Scope is the kind of resource that has a config, numbered as in the protocol
// (ConfigResource.Type).
type Scope int8

// The scopes.
const (
	Topic         Scope = 2
	Broker        Scope = 4
	BrokerLogger  Scope = 8
	ClientMetrics Scope = 16
	Group         Scope = 32
)

// Type is a config's type, numbered as in the protocol (ConfigType).
type Type int8

// The types.
const (
	Unknown Type = iota
	Boolean
	String
	Int
	Short
	Long
	Double
	List
	Class
	Password
)

// Update says how a broker config may change while the broker runs.
type Update int8

// The update modes.
const (
	ReadOnly    Update = iota
	PerBroker          // for one broker
	ClusterWide        // for one broker, or for all
)

// Config is one config of Kafka's.
type Config struct {
	Scope Scope
	Name  string
	Type  Type
	// Default is nil where Kafka's is null.
	Default *string
	// Update matters for broker configs alone.
	Update Update
	// Internal configs are accepted, and described only where they are set.
	Internal bool
	// Broker is the broker config that gives a topic's or a group's config its
	// default; "" means none.
	Broker string
	// Effect means that the config does something in minikafka.
	Effect bool
	// Doc says what the config does, in our own words.
	Doc   string
	valid validator
}

// Sensitive reports whether the config is described without its value. Kafka does not know the
// types of configs of the authorizer, and hides them too.
func (c *Config) Sensitive() bool { return c.Type == Password || c.Type == Unknown }

// Lookup finds a config, or nil.
func Lookup(s Scope, name string) *Config { return catalogue().byName[key{s, name}] }

// All returns the configs of a scope, sorted by name, without the internal ones. The
// configs are shared: do not change them.
func All(s Scope) []*Config { return slices.Clone(catalogue().described[s]) }

type key struct {
	scope Scope
	name  string
}

type table struct {
	byName    map[key]*Config
	described map[Scope][]*Config // without the internal ones, sorted by name
}

//go:embed catalogue.tsv
var catalogueText string

// catalogue reads the table once.
var catalogue = sync.OnceValue(func() *table {
	t := &table{byName: map[key]*Config{}, described: map[Scope][]*Config{}}
	for line := range strings.Lines(catalogueText) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		c := parseConfig(strings.TrimRight(line, "\n"))
		t.byName[key{c.Scope, c.Name}] = c
		if !c.Internal {
			t.described[c.Scope] = append(t.described[c.Scope], c)
		}
	}
	for _, all := range t.described {
		slices.SortFunc(all, byName)
	}
	return t
})

func byName(a, b *Config) int { return strings.Compare(a.Name, b.Name) }

// The columns of catalogue.tsv.
const (
	colScope = iota
	colName
	colType
	colDefault
	colUpdate
	colValid
	colBroker
	colEffect
	colDoc
	columns
)

func parseConfig(line string) *Config {
	f := strings.Split(line, "\t")
	if len(f) != columns {
		panic(fmt.Sprintf("configs: catalogue.tsv has a line of %d columns: %q", len(f), line))
	}
	c := &Config{
		Scope:    scopes[f[colScope]],
		Name:     f[colName],
		Type:     types[f[colType]],
		Update:   updates[strings.TrimPrefix(f[colUpdate], "internal ")],
		Internal: strings.HasPrefix(f[colUpdate], "internal"),
		Broker:   f[colBroker],
		Effect:   f[colEffect] != "",
		Doc:      f[colDoc],
	}
	if f[colDefault] != "null" {
		c.Default = &f[colDefault]
	}
	if _, ok := types[f[colType]]; c.Scope == 0 || !ok {
		panic(fmt.Sprintf("configs: catalogue.tsv has a line of unknown scope or type: %q", line))
	}
	c.valid = parseValid(c, f[colValid])
	return c
}

var scopes = map[string]Scope{"TOPIC": Topic, "BROKER": Broker, "GROUP": Group, "CLIENT_METRICS": ClientMetrics}

var updates = map[string]Update{"per-broker": PerBroker, "cluster-wide": ClusterWide} // all others are ReadOnly

var types = map[string]Type{
	"BOOLEAN": Boolean, "STRING": String, "INT": Int, "SHORT": Short, "LONG": Long,
	"DOUBLE": Double, "LIST": List, "CLASS": Class, "PASSWORD": Password, "UNKNOWN": Unknown,
}

// String is the type's name in Kafka.
func (t Type) String() string {
	for name, u := range types {
		if t == u {
			return name
		}
	}
	return "UNKNOWN"
}
