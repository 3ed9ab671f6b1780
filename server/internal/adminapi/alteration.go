package adminapi

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// alteration is one resource of AlterConfigs or IncrementalAlterConfigs.
type alteration struct {
	kind    configs.Scope
	name    string
	changes []election.ConfigChange
}

// errUnknownOp becomes UNKNOWN_SERVER_ERROR, as Kafka's controller fails on such an operation.
var errUnknownOp = errors.New("server: unknown config operation")

// alter makes the broker's checks, alters the broker's own loggers, and sends the other
// alterations with the command to the controller (ConfigAdminManager.preprocess). It returns
// one error for each alteration.
func alter(r *broker.Request, alterations []alteration, command *election.AlterConfigs) []error {
	errs := make([]error, len(alterations))
	count := map[string]int{}
	for _, alt := range alterations {
		count[alt.key()]++
	}
	var sent []int // indexes of the alterations in the command
	for i := range alterations {
		alt := &alterations[i]
		if count[alt.key()] > 1 {
			errs[i] = invalid("Each resource must appear at most once.")
			continue
		}
		resource, err := alt.check(r.Broker, command)
		if errs[i] = err; err == nil && alt.kind != configs.BrokerLogger {
			sent = append(sent, i)
			command.Resources = append(command.Resources, election.ResourceChange{Resource: resource, Changes: alt.changes})
		}
	}
	if len(sent) == 0 {
		return errs
	}
	results, err := do[[]error](r.Ctx, r.Broker, command)
	altered := false
	var topics []string
	for n, i := range sent {
		if errs[i] = err; err == nil {
			errs[i] = results[n]
		}
		if errs[i] == nil {
			altered = true
			topics = append(topics, command.Resources[n].Resource.Topic)
		}
	}
	if altered && !command.ValidateOnly {
		r.Broker.Settle(r.Ctx, topics)
	}
	return errs
}

func (alt *alteration) key() string { return fmt.Sprintf("%d:%s", alt.kind, alt.name) }

// check checks one resource, and returns the controller's name for it. It alters loggers.
func (alt *alteration) check(b *broker.Broker, command *election.AlterConfigs) (resource election.ConfigResource, err error) {
	if err := alt.checkShape(); err != nil {
		return resource, err
	}
	switch alt.kind {
	case configs.BrokerLogger:
		if command.Replace {
			break
		}
		if err := checkOwnID(b, alt.name, "Node id must be an integer, but it is: %s", "Unexpected node id. Expected %d, but received %s"); err != nil {
			return resource, err
		}
		return resource, b.Loggers.Alter(alt.changes, command.ValidateOnly)
	case configs.Broker:
		now := b.Image().ClusterConfigs
		resource.IsBroker, resource.Broker = true, -1
		if alt.name != "" {
			if err := checkOwnID(b, alt.name, "Node id must be an integer, but it is: %s", "Unexpected broker id, expected %d, but received %s"); err != nil {
				return resource, err
			}
			resource.Broker, now = b.Config.ID, b.Image().BrokerConfigs[b.Config.ID]
		}
		next, err := alt.apply(now, command.Replace)
		if err == nil {
			err = checkBrokerChange(b, now, next, alt.name != "")
		}
		return resource, err
	case configs.Topic:
		if alt.name == "" {
			return resource, invalid("Default topic resources are not allowed.")
		}
		resource.Topic = alt.name
		return resource, alt.checkOps()
	case configs.Group, configs.ClientMetrics:
		resource.Named = broker.Named(alt.kind, alt.name)
		return resource, alt.checkNamed(b, command.Replace)
	}
	return resource, invalid("Unknown resource type %d", alt.kind)
}

// checkShape refuses repeated names and missing values.
func (alt *alteration) checkShape() error {
	seen := map[string]bool{}
	var null []string
	for _, c := range alt.changes {
		if seen[c.Name] {
			return invalid("Error due to duplicate config keys")
		}
		seen[c.Name] = true
		if c.Op != election.OpDelete && c.Value == nil {
			null = append(null, c.Name)
		}
	}
	if null != nil {
		return invalid("Null value not supported for : %s", strings.Join(null, ", "))
	}
	return nil
}

// checkOps refuses unknown operations.
func (alt *alteration) checkOps() error {
	for _, c := range alt.changes {
		if c.Op < election.OpSet || c.Op > election.OpSubtract {
			return fmt.Errorf("%w %d", errUnknownOp, c.Op)
		}
	}
	return nil
}

// checkNamed checks the configs that a group or a subscription would have.
func (alt *alteration) checkNamed(b *broker.Broker, replace bool) error {
	if err := alt.checkOps(); err != nil {
		return err
	}
	next, err := alt.apply(b.Image().NamedConfigs[broker.Named(alt.kind, alt.name)], replace)
	switch {
	case alt.name == "" && alt.kind == configs.Group:
		return invalid("Default group resources are not allowed.")
	case alt.name == "":
		return invalid("Subscription name can't be empty")
	case err != nil:
		return err
	case alt.kind == configs.Group:
		return values(b).ValidateGroup(next)
	}
	return configs.ValidateClientMetrics(next)
}

// apply returns the configs that the resource would have.
func (alt *alteration) apply(now map[string]string, replace bool) (map[string]string, error) {
	next := map[string]string{}
	if !replace {
		maps.Copy(next, now)
	}
	for _, c := range alt.changes {
		if err := applyChange(alt.kind, next, c); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// applyChange makes one change to a resource's configs
// (ConfigAdminManager.prepareIncrementalConfigs).
func applyChange(kind configs.Scope, set map[string]string, c election.ConfigChange) error {
	verb := "append"
	switch c.Op {
	case election.OpSet:
		set[c.Name] = *c.Value
		return nil
	case election.OpDelete:
		delete(set, c.Name)
		return nil
	case election.OpAppend:
	case election.OpSubtract:
		verb = "subtract"
	default:
		return invalid("Unknown operations type %d", c.Op)
	}
	known := configs.Lookup(kind, c.Name)
	switch {
	case known == nil && kind == configs.Broker:
		return fmt.Errorf("%w: %s of %s", errUnknownOp, verb, c.Name)
	case known == nil || known.Type != configs.List:
		return broker.Refuse(election.ErrInvalidConfig, "Config value "+verb+" is not allowed for config key: "+c.Name)
	}
	old, ok := set[c.Name]
	if !ok && known.Default != nil {
		old = *known.Default
	}
	set[c.Name] = changedList(old, *c.Value, c.Op == election.OpAppend)
	return nil
}

// changedList adds parts to a comma-separated list, or removes them.
func changedList(old, parts string, add bool) string {
	list := slices.DeleteFunc(strings.Split(old, ","), func(s string) bool { return s == "" })
	for v := range strings.SplitSeq(parts, ",") {
		switch i := slices.Index(list, v); {
		case add && i < 0:
			list = append(list, v)
		case !add && i >= 0:
			list = slices.Delete(list, i, i+1)
		}
	}
	return strings.Join(list, ",")
}
