package serverconfig

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/minikafka/minikafka/internal/base/jaas"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/command/properties"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// loginConfig is the property of Java that names a JAAS file.
const loginConfig = "java.security.auth.login.config"

// javaOptions keeps KAFKA_OPTS for the placeholders of that file.
const javaOptions = "KAFKA_OPTS"

// jaasFile finds the last of these properties, which is the one that counts.
var jaasFile = regexp.MustCompile(`(?s).*-D` + loginConfig + `=+["']?(?:file:(?://)?)?([^\s"']+)`)

// secure rewrites the settings so that a listener admits the clients that Kafka's would.
func (s Settings) secure(l cluster.Listener) {
	prefix := prefixOf(l)
	for setting := range s { // a variable for SASL_SSL has become sasl.ssl
		if rest, is := strings.CutPrefix(setting, strings.ReplaceAll(prefix, "_", ".")); is && !configs.IsBroker(setting) && configs.IsBroker(prefix+rest) {
			s[prefix+rest] = s.take(setting)
		}
	}
	if l.Protocol.TLS() { // Bitnami's KAFKA_TLS_NAME_CLIENT_AUTH
		s.fill(prefix+"ssl.client.auth", s.take(settingOf("KAFKA_TLS_"+l.Name+"_CLIENT_AUTH")))
	}
	if !l.Protocol.SASL() {
		return
	}
	if l.Protocol.TLS() {
		s.fill(prefix+"ssl.client.auth", "none") // the config without a prefix is for SSL alone (KIP-684)
	}
	s.fill("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512") // OAUTHBEARER would need no password
}

func prefixOf(l cluster.Listener) string { return "listener.name." + strings.ToLower(l.Name) + "." }

// applyLoginFile gives each listener with SASL its section of the JAAS file.
func (s Settings) applyLoginFile(o *cluster.Options) error {
	path := s.take(loginConfig)
	system := systemProperties(s.take(javaOptions))
	listeners := slices.DeleteFunc(slices.Clone(o.Listeners), func(l cluster.Listener) bool { return !l.Protocol.SASL() })
	if path == "" || len(listeners) == 0 {
		return nil
	}
	text, err := properties.ReadText(path)
	if err != nil {
		return fmt.Errorf("the JAAS file in KAFKA_OPTS: %w", err)
	}
	for _, l := range listeners {
		section, err := jaas.Section(text, system, strings.ToLower(l.Name)+".KafkaServer", "KafkaServer")
		if err != nil {
			return fmt.Errorf("the JAAS file %s: %w", path, err)
		}
		mechanisms := cmp.Or(s[prefixOf(l)+"sasl.enabled.mechanisms"], s["sasl.enabled.mechanisms"])
		if strings.Contains(strings.ToUpper(mechanisms), "PLAIN") {
			s.fill(prefixOf(l)+"plain.sasl.jaas.config", section)
		} else {
			Settings(o.Users).fill(security.ScramLogin(section))
		}
	}
	return nil
}

// systemProperties returns each -Dname=value of Java's options. Kafka's scripts split those at blanks, and keep the quotes in them.
func systemProperties(options string) map[string]string {
	if strings.IndexAny(options, `"'`) == 0 { // A compose file in list form leaves its quotes around the whole value.
		options = strings.Trim(options, options[:1])
	}
	all := map[string]string{}
	for option := range strings.FieldsSeq(options) {
		if property, is := strings.CutPrefix(option, "-D"); is {
			name, value, _ := strings.Cut(property, "=")
			all[name] = value
		}
	}
	return all
}

// defaultUser is the name for a password of Bitnami's variables that has none.
const defaultUser = "user"

func separatesUsers(c rune) bool { return c == ',' || c == ';' || unicode.IsSpace(c) }

// addUsers adds the users of Bitnami's variables, and those as which the broker logs in with SCRAM: Kafka needs them
// created before it starts.
func (s Settings) addUsers(users map[string]string) error {
	names := strings.FieldsFunc(s.take("client.users", "client.user"), separatesUsers)
	text := s.take("client.passwords", "client.password")
	passwords := lists.Split(text)
	if len(passwords) != len(names) { // otherwise semicolons and blanks are part of a password
		passwords = strings.FieldsFunc(text, separatesUsers)
	}
	if len(names) == 0 && len(passwords) == 1 {
		names = []string{defaultUser}
	}
	if len(names) != len(passwords) {
		return errors.New("KAFKA_CLIENT_PASSWORDS must have a password for each of KAFKA_CLIENT_USERS")
	}
	for i, name := range names {
		Settings(users).fill(name, passwords[i])
	}
	Settings(users).fill(cmp.Or(s.take("inter.broker.user"), defaultUser), s.take("inter.broker.password"))
	Settings(users).fill(cmp.Or(s.take("broker.user"), defaultUser), s.take("broker.password")) // of older images
	for _, value := range s {
		Settings(users).fill(security.ScramLogin(value))
	}
	return nil
}

// withoutUsers names the listeners that need a password, but on which none works yet.
func withoutUsers(o *cluster.Options) (notes []string) {
	for _, l := range o.Listeners {
		values := configs.BrokerValues{Static: o.Configs}.Listener(l.Name)
		onlyTokens := slices.Equal(values.List("sasl.enabled.mechanisms"), []string{"OAUTHBEARER"})
		if l.Protocol.SASL() && !onlyTokens && len(security.PlainUsers(values.Static, o.Users)) == 0 {
			notes = append(notes, "the listener "+l.Name+" has no users: add them with --user, or with KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS")
		}
	}
	return notes
}
