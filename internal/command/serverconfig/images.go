package serverconfig

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/minikafka/minikafka/internal/command/properties"
)

// This file does what the start scripts of the images do with variables and mounted files.

const (
	secrets = "/etc/kafka/secrets/"
	// Bitnami's image copies the files of bitnamiConfig to bitnamiCopies, and generates those that are missing.
	bitnamiConfig = "/bitnami/kafka/config"
	bitnamiCopies = "/opt/bitnami/kafka/config"
	bitnamiJAAS   = "/kafka_jaas.conf"
)

// mounted returns the path of a file of Bitnami's configuration, or "".
func (src Source) mounted(file string) string {
	return src.find(file, cmp.Or(src.Env["KAFKA_MOUNTED_CONF_DIR"], bitnamiConfig), bitnamiCopies, "/opt/bitnami/kafka/conf")
}

// find returns the path of a file in the first directory that has it, or "".
func (src Source) find(file string, dirs ...string) string {
	for _, dir := range dirs {
		if _, err := os.Stat(src.Root + dir + file); err == nil {
			return src.Root + dir + file
		}
	}
	return ""
}

// inFiles are the settings that Bitnami's image also reads from the file that the variable with _FILE names.
var inFiles = []string{
	"client.users", "client.passwords", "inter.broker.user", "inter.broker.password", "certificate.password",
	"kraft.cluster.id", "sasl.enabled.mechanisms", "tls.client.auth", "tls.type",
}

func readFileVariables(s Settings) (err error) {
	for _, name := range inFiles {
		if path := s.take(name + ".file"); path != "" {
			if s[name], err = properties.ReadText(path); err != nil {
				return fmt.Errorf("%s_FILE: %w", variableOf(name), err)
			}
		}
	}
	return nil
}

// separateTopics puts commas between the topics to create. As in a shell's IFS, each character of the separator
// separates. Quotes are those that a compose file in list form leaves in a value.
func (s Settings) separateTopics() {
	separators := "\n\"'" + s.take("create.topics.separator")
	words := strings.FieldsFunc(s.take("create.topics"), func(c rune) bool { return strings.ContainsRune(separators, c) })
	s.fill("create.topics", configOption.ReplaceAllString(strings.Join(words, ","), ","))
}

// configOption matches what may stand before a topic's config, because wurstmeister's image passes the text after the
// cleanup policy on to kafka-topics.
var configOption = regexp.MustCompile(`[\s,]+--config[=\s,]+`)

func variableOf(setting string) string {
	return "KAFKA_" + strings.ToUpper(strings.ReplaceAll(setting, ".", "_"))
}

// readSecrets adds the stores and passwords that are mounted into an image.
func (src Source) readSecrets(s Settings) (err error) {
	certs := func(file string) string { return src.mounted("/certs/kafka." + file) }
	read := func(name, path string) {
		if path != "" && err == nil {
			s[name], err = properties.ReadText(path)
		}
	}
	password := s.take("certificate.password")
	for _, store := range []string{"ssl.keystore", "ssl.truststore", "ssl.key"} {
		if file := s.take(store + ".filename"); file != "" {
			s[store+".location"] = src.Root + secrets + file
		}
		if file := s.take(store + ".credentials"); file != "" {
			read(store+".password", src.Root+secrets+file)
		}
		s.fill(store+".password", password)
	}
	s.fill("ssl.client.auth", s.take("tls.client.auth"))
	s.fill("ssl.keystore.type", s.take("tls.type"))
	s.fill("ssl.keystore.location", certs("keystore.jks"))
	s.fill("ssl.truststore.location", cmp.Or(s.take("tls.truststore.file"), certs("truststore.jks"), certs("truststore.pem")))
	read("ssl.keystore.certificate.chain", certs("keystore.pem"))
	read("ssl.keystore.key", certs("keystore.key"))
	return err
}

var copiedFile = regexp.MustCompile(`^/opt/bitnami/kafka/conf(?:ig)?(/.+)$`)

// findCopies replaces the paths of Bitnami's copies with those of the mounted files. The image would generate a missing
// JAAS file from the variables with users, which take effect anyway.
func (src Source) findCopies(s Settings) {
	for name, value := range s {
		m := copiedFile.FindStringSubmatch(value)
		if m == nil {
			continue
		}
		if path := src.mounted(m[1]); path != "" {
			s[name] = path
		} else if name == loginConfig && m[1] == bitnamiJAAS {
			delete(s, name)
		}
	}
	s.fill(loginConfig, src.mounted(bitnamiJAAS))
}

// commands are the variables that images give to a shell, with what replaces them.
var commands = map[string]string{
	"HOSTNAME_COMMAND":        "write the host into KAFKA_ADVERTISED_LISTENERS",
	"PORT_COMMAND":            "write the port into KAFKA_ADVERTISED_LISTENERS",
	"RACK_COMMAND":            "set KAFKA_BROKER_RACK",
	"BROKER_ID_COMMAND":       "set KAFKA_BROKER_ID",
	"KAFKA_BROKER_ID_COMMAND": "set KAFKA_BROKER_ID",
	"KAFKA_NODE_ID_COMMAND":   "set KAFKA_NODE_ID",
	"CUSTOM_INIT_SCRIPT":      "run it in another container",
}

// commandResult stands for the output of a command in the variables of wurstmeister's image.
var commandResult = regexp.MustCompile(`_\{(\w+_COMMAND)\}`)

// checkPlaceholder refuses a value that has the place of a command's output.
func checkPlaceholder(name, value string) error {
	if m := commandResult.FindStringSubmatch(value); m != nil {
		return fmt.Errorf("%s has the placeholder %s, but minikafka has no shell to run %s: write its result there", name, m[0], m[1])
	}
	return nil
}

// Notes says what an image would do, and minikafka does not, a line each. Call it before [Settings.Apply].
func (src Source) Notes(s Settings) (notes []string) {
	for _, variable := range slices.Sorted(maps.Keys(commands)) {
		if src.Image && src.Env[variable] != "" {
			notes = append(notes, variable+" is not run, as minikafka has no shell: "+commands[variable])
			s.take(settingOf(variable))
		}
	}
	if src.Image && src.find("/docker-entrypoint-initdb.d", "") != "" {
		notes = append(notes, "the scripts in /docker-entrypoint-initdb.d are not run, as minikafka has no shell: use KAFKA_CREATE_TOPICS and --user")
	}
	return notes
}
