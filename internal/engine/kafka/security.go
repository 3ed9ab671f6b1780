package kafka

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/minikafka/minikafka/internal/base/limits"
	"github.com/minikafka/minikafka/internal/engine/mini"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// This file is about clients of the proxy that encrypt and authenticate. The brokers see the proxy's
// user in all requests.

// EncryptClients sets ClientTLS from Kafka's configs of a broker. Unless these name a certificate, it also sets the
// Authority, which issues one. It keeps that authority in dir for later calls, unless dir is "".
func (c *Config) EncryptClients(configs map[string]string, dir string) (err error) {
	all := map[string]string{
		"ssl.keystore.type": "PEM", "ssl.truststore.type": "PEM", "ssl.enabled.protocols": "TLSv1.2,TLSv1.3", "ssl.client.auth": "none",
	}
	if configs["ssl.keystore.location"]+configs["ssl.keystore.certificate.chain"] == "" {
		var hosts []string
		if host, _, _ := net.SplitHostPort(c.Listen); host != "" {
			hosts = append(hosts, host)
		}
		c.Authority, err = authorityIn(dir)
		if err != nil {
			return err
		}
		certificates, err := c.Authority.Configs(hosts...)
		if err != nil {
			return err
		}
		maps.Copy(all, certificates)
	}
	maps.Copy(all, configs)
	c.ClientTLS, err = security.ServerTLS(func(name string) string { return all[name] })
	return err
}

// authorityIn returns the authority of a directory. It replaces one that is missing, damaged or expired.
func authorityIn(dir string) (*security.Authority, error) {
	if dir == "" {
		return security.NewAuthority()
	}
	path := filepath.Join(dir, "authority.pem")
	stored, err := limits.ReadSmallFile(path)
	if errors.Is(err, os.ErrNotExist) {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return nil, err
	}
	authority, text, err := security.KeepAuthority(string(stored))
	if err == nil && text != string(stored) {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	return authority, err
}

// secure moves TLS and users from the brokers to the proxy.
func (c *Config) secure(o *cluster.Options) error {
	if _, authorizes := o.Configs["authorizer.class.name"]; authorizes && len(o.Users) > 0 {
		return unsupported("clients authenticate with the proxy, so the brokers cannot tell them apart for ACLs")
	}
	protocol := security.NewProtocol(o.TLS, len(o.Users) > 0)
	for name, value := range o.Configs {
		if !configs.Secures(name, string(protocol), string(protocol)) {
			continue // the brokers ignore it too
		}
		applied := strings.HasPrefix(name, "ssl.")
		ignored := configs.IsSecurity(name) && !applied
		if ignored || configs.CheckSecurity(name, value) != nil {
			return unsupported("clients connect to the proxy, which would not apply " + name)
		}
	}
	c.Users = o.Users
	if o.TLS {
		configs := maps.Clone(o.Configs)
		maps.DeleteFunc(configs, func(name, _ string) bool { return !strings.HasPrefix(name, "ssl.") })
		if err := c.EncryptClients(configs, o.DataDir); err != nil {
			return fmt.Errorf("minikafka: %w", err)
		}
	}
	o.TLS = false
	o.Users = nil
	return nil
}

// ClientTLS implements [cluster.Cluster].
func (c *Cluster) ClientTLS(name string) (*tls.Config, error) {
	if c.config.Authority == nil {
		return nil, fmt.Errorf("%w: the cluster makes no certificates: set Options.TLS", cluster.ErrArgument)
	}
	return c.config.Authority.ClientTLS(name)
}

// OAuthToken implements [cluster.Cluster].
func (c *Cluster) OAuthToken(string, time.Duration) (string, error) {
	return "", unsupported("it issues no tokens")
}

// ClientFiles implements [cluster.Cluster].
func (c *Cluster) ClientFiles(dir string) error {
	protocol := security.NewProtocol(c.config.ClientTLS != nil, len(c.config.Users) > 0)
	return mini.WriteClientFiles(dir, c.Addrs(), protocol, c.config.Users, c.config.Authority)
}
