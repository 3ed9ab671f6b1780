// Package serverconfig turns the settings of a Kafka broker into the options of a cluster. They come from a
// server.properties, and from the variables of the Apache, Confluent, Bitnami and wurstmeister images.
package serverconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/command/properties"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// Source says where the settings are.
type Source struct {
	File string            // a server.properties, or ""
	Env  map[string]string // all environment variables
	// Image adds what images read: variables, and files in their usual places. These places are below Root in tests.
	Image bool
	Root  string
}

// Settings are a broker's configs and the images' own variables, all named as configs are: create.topics.
type Settings map[string]string

// take removes synonyms, and returns the first value that they have.
func (s Settings) take(names ...string) (value string) {
	for _, name := range names {
		value = cmp.Or(value, s[name])
		delete(s, name)
	}
	return value
}

// fill sets what has no value yet.
func (s Settings) fill(name, value string) {
	if s[name] == "" && value != "" {
		s[name] = value
	}
}

// settingOf returns the setting of a variable, or "".
func settingOf(variable string) string {
	name, is := strings.CutPrefix(variable, "KAFKA_")
	if !is && variable != "CLUSTER_ID" {
		return ""
	}
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(strings.TrimPrefix(name, "CFG_")))
}

// Variables returns the environment variables that describe a broker.
func (src Source) Variables() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(src.Env)), func(variable string) bool {
		name := settingOf(variable)
		ofBroker := configs.IsBroker(name) || slices.Contains([]string{"create.topics", "advertised.host.name", "zookeeper.connect", "client.users"}, name)
		return !ofBroker || src.Env[variable] == ""
	})
}

// Read reads the settings; variables are stronger than the file. It returns nil if nothing describes a broker.
func (src Source) Read() (s Settings, err error) {
	if src.Image && src.File == "" {
		src.File = cmp.Or(src.find("/server.properties", "/mnt/shared/config"), src.mounted("/server.properties"))
	}
	if s = (Settings{}); src.File != "" {
		if s, err = properties.Read(src.File); err != nil {
			return nil, fmt.Errorf("--config %s: %w", src.File, err)
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(s)), configs.IsBroker) && len(s) > 0 {
			return nil, fmt.Errorf("--config %s has no config of a broker: it takes a server.properties, and --from-env takes variables", src.File)
		}
	} else if !src.Image || len(src.Variables()) == 0 && cmp.Or(src.Env["CLUSTER_ID"], src.Env["KAFKA_KRAFT_CLUSTER_ID"]) == "" {
		return nil, nil
	}
	if err := src.readEnvironment(s); err != nil {
		return nil, err
	}
	return s, properties.Resolve(s, func(name string) string { return src.Env[name] })
}

// readEnvironment adds what Java reads beside a file, and what an image does.
func (src Source) readEnvironment(s Settings) error {
	if src.Image {
		if err := cmp.Or(src.readVariables(s), readFileVariables(s), src.readSecrets(s)); err != nil {
			return err
		}
	}
	if m := jaasFile.FindStringSubmatch(src.Env["KAFKA_OPTS"]); m != nil {
		s.take("opts")
		s[loginConfig] = m[1]
	}
	if src.Image {
		src.findCopies(s)
	}
	s.fill(ListenVariable, src.Env[ListenVariable])
	if s[loginConfig] != "" {
		s.fill(javaOptions, src.Env[javaOptions])
	}
	return nil
}

func (src Source) readVariables(s Settings) (err error) {
	for variable, value := range src.Env {
		name := settingOf(variable)
		if name == "" || value == "" || src.Env["KAFKA_CFG_"+strings.TrimPrefix(variable, "KAFKA_")] != "" {
			continue
		}
		// The images copy values into a properties file.
		if s[name], err = properties.Unescape(value); err != nil && configs.IsBroker(name) {
			return fmt.Errorf("%s: %w", variable, err)
		}
	}
	s.separateTopics() // before blanks around the separator are removed
	if s["listeners"] == "" && src.Env["KAFKA_ADVERTISED_LISTENERS"] != "" {
		s.take("listeners")
		s[impliedListeners] = hosts.ReplaceAllString(src.Env["KAFKA_ADVERTISED_LISTENERS"], "://:")
	}
	return nil
}
