package configs

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

var (
	mechanismPrefix = regexp.MustCompile(`^(plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\.`)
	aboutSecurity   = regexp.MustCompile(`^(ssl|sasl|security|principal)\.|\.policy\.class\.name$|\.reauth\.ms$`)
	// unseen configs turn no client away. They are about the connections that a broker opens, or about Java.
	unseen = regexp.MustCompile(`\.(inter\.broker|controller)\.protocol$|^sasl\.(login|client|kerberos)\.|` +
		`^ssl\.(protocol|provider|endpoint|keymanager|trustmanager|secure|allow)\b|^security\.providers$|` +
		`^sasl\.oauthbearer\.(allow|assertion|client|token|jwt\.retriever|jwks\.endpoint\.(refresh|retry))\.|^sasl\.oauthbearer\.scope$`)
	loginModule = regexp.MustCompile(`\.(Plain|Scram|OAuthBearer)LoginModule\s`)
)

// Base removes the prefixes of a listener and of a SASL mechanism from the name of a broker config.
func Base(name string) string {
	if base, ok := listenerConfig(name); ok {
		return mechanismPrefix.ReplaceAllString(base, "")
	}
	return name
}

// IsSecurity reports whether listeners with TLS or SASL read a broker config.
func IsSecurity(name string) bool {
	c := Lookup(Broker, Base(name))
	return c != nil && c.Effect && (strings.HasPrefix(c.Name, "ssl.") || strings.HasPrefix(c.Name, "sasl."))
}

// Secures reports whether a broker config is about the TLS or SASL of a listener with this name and protocol.
func Secures(name, listener, protocol string) bool {
	layer, _, _ := strings.Cut(Base(name), ".")
	return (layer == "ssl" || layer == "sasl") && strings.Contains(protocol, strings.ToUpper(layer)) &&
		(Base(name) == name || strings.HasPrefix(name, "listener.name."+strings.ToLower(listener)+"."))
}

// CheckSecurity refuses a broker config with which Kafka would turn away clients that minikafka admits,
// if a listener uses the config.
func CheckSecurity(name, value string) error {
	c := Lookup(Broker, Base(name))
	if c == nil || !aboutSecurity.MatchString(c.Name) || unseen.MatchString(c.Name) {
		return nil
	}
	value, err := c.Parse(value)
	switch ofListener, _ := listenerConfig(name); {
	case c.Name == "sasl.jaas.config":
		if (value != "" && !loginModule.MatchString(value)) || strings.Contains(value, "unsecuredValidator") {
			return fmt.Errorf("%s: use Kafka's PlainLoginModule, ScramLoginModule, or OAuthBearerLoginModule without validator options", name)
		}
	case (!c.Effect || ofListener != c.Name) && value != *cmp.Or(c.Default, new("")):
		return fmt.Errorf("%s is about security, and would have no effect: remove it", name)
	}
	return err
}
