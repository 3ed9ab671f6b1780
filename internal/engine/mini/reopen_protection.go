package mini

import (
	"fmt"
	"strings"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

// protection returns what the options enforce. A client's certificate counts as a login.
func (l *layout) protection() datadir.Protection {
	p := datadir.Protection{OnlyLogins: true, ACLs: true}
	for _, b := range l.brokers {
		for _, x := range b.Listeners {
			clientAuth, _ := configs.BrokerValues{Static: b.Static}.Listener(x.Name).Value("ssl.client.auth")
			needsLogin := x.Protocol.SASL() || x.Protocol.TLS() && strings.EqualFold(clientAuth, "required")
			p.SomeLogin = p.SomeLogin || needsLogin
			p.OnlyLogins = p.OnlyLogins && needsLogin
		}
		p.ACLs = p.ACLs && b.Static["authorizer.class.name"] != ""
	}
	return p
}

// loginAdvice says how to require a login. Users do not change the protocol of a listener that the options name.
func (l *layout) loginAdvice() string {
	if len(l.asked.Listeners) > 0 {
		return "give each listener the protocol SASL_PLAINTEXT or SASL_SSL"
	}
	return "name the users again with the option Users"
}

// checkProtection refuses options that would admit clients whom the last start kept out.
func (s storedCluster) checkProtection() error {
	last, now := s.data.LastStart.Protection, s.layout.protection()
	var lack string
	switch {
	case last.SomeLogin && !now.SomeLogin:
		lack = "required a login, but this one would not: " + s.layout.loginAdvice()
	case last.OnlyLogins && !now.OnlyLogins:
		lack = "required a login on each listener, but this one would not: " + s.layout.loginAdvice()
	case last.ACLs && !now.ACLs:
		lack = "enforced ACLs, but this one would not: set authorizer.class.name again"
	default:
		return nil
	}
	return fmt.Errorf("%w: the last start of %s %s, or open the records on purpose with the option DropProtection", cluster.ErrDataDir, s.dir, lack)
}
