package mini

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// planSecurity returns the configs that follow from the listeners and users.
func (l *layout) planSecurity(o cluster.Options) (map[string]string, error) {
	static := map[string]string{}
	var err error
	l.tokens, err = security.NewTokenIssuer()
	if err != nil {
		return nil, err
	}
	hosts := map[string]bool{}
	secure := false
	for i := range l.brokers {
		b := &l.brokers[i]
		b.Tokens = l.tokens
		for _, x := range b.Listeners {
			secure = secure || x.Protocol.TLS()
			if x.Protocol.SASL() {
				static[enabledMechanisms] = strings.Join(mechanisms, ",")
			}
			for _, address := range []string{x.Listen, x.Advertise} {
				if host, _, err := net.SplitHostPort(address); err == nil && host != "" {
					hosts[host] = true
				}
			}
		}
	}
	own := func(name string) bool { return strings.HasPrefix(name, "ssl.keystore.") }
	if !secure || slices.ContainsFunc(slices.Collect(maps.Keys(o.Configs)), own) {
		return static, nil
	}
	l.authority = l.stored
	if l.authority == nil {
		l.authority, err = security.NewAuthority()
		if err != nil {
			return nil, err
		}
	}
	certificates, err := l.authority.Configs(slices.Sorted(maps.Keys(hosts))...)
	return merged(static, certificates), err
}

// withUnsignedTokens returns the listeners for which the user's own configs enable OAUTHBEARER.
func (l *layout) withUnsignedTokens(own map[string]string) (names []string) {
	for _, x := range l.brokers[0].Listeners {
		enabled := configs.BrokerValues{Static: own}.Listener(x.Name).List(enabledMechanisms)
		if slices.Contains(enabled, "OAUTHBEARER") {
			names = append(names, x.Name)
		}
	}
	return names
}

// ClientTLS implements [cluster.Cluster].
func (c *Cluster) ClientTLS(name string) (*tls.Config, error) {
	if c.layout.authority == nil {
		return nil, fmt.Errorf("%w: the cluster makes no certificates: set Options.TLS", cluster.ErrArgument)
	}
	return c.layout.authority.ClientTLS(name)
}

// OAuthToken implements [cluster.Cluster].
func (c *Cluster) OAuthToken(user string, lifetime time.Duration) (string, error) {
	return c.layout.tokens.Issue(user, lifetime)
}

// createUsers stores the credentials of the users, and waits until all brokers know them.
func (c *Cluster) createUsers(ctx context.Context, users map[string]string) error {
	if len(users) == 0 {
		return nil
	}
	cmd := &election.AlterCredentials{}
	for name, password := range users {
		for _, mechanism := range []int8{security.ScramSHA256, security.ScramSHA512} {
			credential, err := security.NewCredential(mechanism, password)
			if err != nil {
				return fmt.Errorf("minikafka: user %s: %w", name, err)
			}
			cmd.Changes = append(cmd.Changes, election.CredentialChange{User: name, Credential: credential})
		}
	}
	index, err := c.do(ctx, cmd)
	if err != nil {
		return fmt.Errorf("minikafka: create users: %w", err)
	}
	return c.stage.Await(ctx, "the users", func() bool { return c.nodes.seen(index.(uint64)) })
}
