package adminapi

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

// DescribeConfigs serves DescribeConfigs (32), versions 1-4; v3 adds types and documentation. A
// broker describes its own configs (its id), the dynamic configs of all brokers (""), its
// loggers, and every topic, group and client metrics subscription (ConfigHelper).
func DescribeConfigs(r *broker.Request, q *kmsg.DescribeConfigsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeConfigsResponse)
	// If one resource has an unknown type, Kafka refuses them all.
	refused := slices.ContainsFunc(q.Resources, func(r kmsg.DescribeConfigsRequestResource) bool {
		return !slices.Contains(configuredTypes, configs.Scope(r.ResourceType))
	})
	for i := range q.Resources {
		resource := &q.Resources[i]
		a := kmsg.DescribeConfigsResponseResource{ResourceType: resource.ResourceType, ResourceName: resource.ResourceName}
		if refused {
			a.ErrorCode, a.ErrorMessage = describedError(kerr.InvalidRequest)
			resp.Resources = append(resp.Resources, a)
			continue
		}
		entries, err := describeResource(r.Broker, resource)
		if a.ErrorCode, a.ErrorMessage = apiError(err); a.ErrorMessage == nil {
			a.ErrorMessage = new(string) // the default of Kafka's message
		}
		for j := range entries {
			if len(resource.ConfigNames) == 0 || slices.Contains(resource.ConfigNames, entries[j].Name) {
				a.Configs = append(a.Configs, configAnswer(q, &entries[j]))
			}
		}
		sortAsKafka(resource.ResourceType, a.Configs)
		resp.Resources = append(resp.Resources, a)
	}
	return resp, nil
}

// configuredTypes are the types of resources that have configs.
var configuredTypes = []configs.Scope{configs.Topic, configs.Broker, configs.BrokerLogger, configs.ClientMetrics, configs.Group}

func describeResource(b *broker.Broker, r *kmsg.DescribeConfigsRequestResource) ([]configs.Entry, error) {
	image, name := b.Image(), r.ResourceName
	switch configs.Scope(r.ResourceType) {
	case configs.Topic:
		if err := election.ValidateTopicName(name); err != nil {
			return nil, err
		}
		if image.Topics.Get(name) == nil {
			return nil, election.ErrUnknownTopicOrPartition
		}
		return values(b).DescribeTopic(image.Topics.Get(name).Configs), nil
	case configs.Broker:
		if name == "" {
			return values(b).DescribeCluster(), nil
		}
		err := checkOwnID(b, name, "Broker id must be an integer, but it is: %s", "Unexpected broker id, expected %d or empty string, but received %s")
		if err != nil {
			return nil, err
		}
		return values(b).DescribeBroker(), nil
	case configs.BrokerLogger:
		if name == "" {
			return nil, invalid("Broker id must not be empty")
		}
		err := checkOwnID(b, name, "Broker id must be an integer, but it is: %s", "Unexpected broker id, expected %d but received %s")
		if err != nil {
			return nil, err
		}
		return b.Loggers.Describe(), nil
	case configs.ClientMetrics:
		if name == "" {
			return nil, invalid("Client metrics subscription name must not be empty")
		}
		return configs.DescribeClientMetrics(image.NamedConfigs[broker.Named(r.ResourceType, name)]), nil
	default: // configs.Group
		if name == "" {
			return nil, invalid("Group name must not be empty")
		}
		return values(b).DescribeGroup(image.NamedConfigs[broker.Named(r.ResourceType, name)]), nil
	}
}

// checkOwnID refuses a name that is not this broker's id, with one of two messages.
func checkOwnID(b *broker.Broker, name, noNumber, otherBroker string) error {
	id, err := strconv.ParseInt(name, 10, 32)
	switch {
	case err != nil:
		return invalid(noNumber, name)
	case int32(id) != b.Config.ID:
		return invalid(otherBroker, b.Config.ID, name)
	}
	return nil
}

func configAnswer(q *kmsg.DescribeConfigsRequest, e *configs.Entry) kmsg.DescribeConfigsResponseResourceConfig {
	c := kmsg.NewDescribeConfigsResponseResourceConfig()
	c.Name, c.Value, c.ReadOnly, c.IsSensitive = e.Name, e.Value, e.ReadOnly, e.Sensitive
	c.Source = kmsg.ConfigSource(e.Source)
	c.ConfigType = kmsg.ConfigType(e.Type)
	if q.IncludeDocumentation && e.Doc != "" {
		c.Documentation = &e.Doc
	}
	if !q.IncludeSynonyms {
		return c
	}
	for _, s := range e.Synonyms {
		synonym := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
		synonym.Name, synonym.Value, synonym.Source = s.Name, s.Value, kmsg.ConfigSource(s.Source)
		c.ConfigSynonyms = append(c.ConfigSynonyms, synonym)
	}
	return c
}

// values returns the broker's current configs, with those that say which broker it is and
// where, as Kafka's brokers have them in server.properties.
func values(b *broker.Broker) configs.BrokerValues {
	id := strconv.Itoa(int(b.Config.ID))
	static := map[string]string{
		"node.id":                    id,
		"broker.id":                  id,
		"process.roles":              "broker",
		"inter.broker.listener.name": b.Config.Listeners[0].Name,
		"controller.listener.names":  "CONTROLLER",
		"log.dirs":                   filepath.Dir(b.Config.Path),
	}
	var listen, advertise []string
	protocols := []string{"CONTROLLER:PLAINTEXT"}
	for _, l := range b.Config.Listeners {
		listen, advertise = append(listen, l.Name+"://"+l.Listen), append(advertise, l.Name+"://"+l.Advertise)
		protocols = append(protocols, l.Name+":"+string(l.Protocol))
	}
	static["listeners"], static["advertised.listeners"] = strings.Join(listen, ","), strings.Join(advertise, ",")
	static["listener.security.protocol.map"] = strings.Join(protocols, ",")
	if b.Config.Rack != "" {
		static["broker.rack"] = b.Config.Rack
	}
	maps.Copy(static, b.Config.Static)
	v := b.Values(b.Image())
	v.Static = static
	return v
}
