package kafka

import (
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"strings"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/configs"
	"github.com/minikafka/minikafka/server/security"
)

// This file is about clients of the proxy that encrypt and authenticate. The brokers see the proxy's
// user in all requests.

// ClientTLS is the configuration of a proxy's connections with its clients, from Kafka's configs of a
// broker. Unless these name a certificate, the authority that is returned has issued one.
func ClientTLS(configs map[string]string, listen string) (*tls.Config, *security.Authority, error) {
	all := map[string]string{
		"ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM", "ssl.enabled.protocols": "TLSv1.2,TLSv1.3", "ssl.client.auth": "none",
	}
	var authority *security.Authority
	if configs["ssl.keystore.location"]+configs["ssl.keystore.certificate.chain"] == "" {
		var hosts []string
		if host, _, _ := net.SplitHostPort(listen); host != "" {
			hosts = append(hosts, host)
		}
		var err error
		if authority, err = security.NewAuthority(); err != nil {
			return nil, nil, err
		}
		certificates, err := authority.Configs(hosts...)
		if err != nil {
			return nil, nil, err
		}
		maps.Copy(all, certificates)
	}
	maps.Copy(all, configs)
	config, err := security.ServerTLS(func(name string) string { return all[name] })
	return config, authority, err
}

// secure moves TLS and users from the brokers to the proxy.
func (c *Config) secure(o *cluster.Options) error {
	if _, authorizes := o.Configs["authorizer.class.name"]; authorizes && len(o.Users) > 0 {
		return unsupported("clients authenticate with the proxy, so the brokers cannot tell them apart for ACLs")
	}
	for name, value := range o.Configs {
		ssl := strings.HasPrefix(name, "ssl.")
		if configs.IsSecurity(name) && (!ssl || !o.TLS) || ssl && configs.CheckSecurity(name, value) != nil {
			return unsupported("clients connect to the proxy, which would not apply " + name)
		}
	}
	c.Users = o.Users
	if o.TLS {
		configs := maps.Clone(o.Configs)
		maps.DeleteFunc(configs, func(name, _ string) bool { return !strings.HasPrefix(name, "ssl.") })
		var err error
		if c.ClientTLS, c.Authority, err = ClientTLS(configs, c.Listen); err != nil {
			return fmt.Errorf("minikafka: %w", err)
		}
	}
	o.TLS, o.Users = false, nil
	return nil
}

// ClientTLS implements [engine.Cluster].
func (c *Cluster) ClientTLS(name string) (*tls.Config, error) {
	if c.config.Authority == nil {
		return nil, fmt.Errorf("%w: the cluster makes no certificates: set Options.TLS", cluster.ErrArgument)
	}
	return c.config.Authority.ClientTLS(name)
}

// OAuthToken implements [engine.Cluster].
func (c *Cluster) OAuthToken(string, time.Duration) (string, error) {
	return "", unsupported("it issues no tokens")
}

// ClientFiles implements [engine.Cluster].
func (c *Cluster) ClientFiles(dir string) error {
	protocol := security.NewProtocol(c.config.ClientTLS != nil, len(c.config.Users) > 0)
	return cluster.WriteClientFiles(dir, c.Addrs(), protocol, c.config.Users, c.config.Authority)
}
