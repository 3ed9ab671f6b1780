package kfake

import (
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"hash"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/cluster"
)

// login is a user with a SASL method. A user may have another password for each method.
type login struct{ method, user string }

var scramMethods = map[string]struct {
	mechanism int8
	hash      func() hash.Hash
}{
	"SCRAM-SHA-256": {security.ScramSHA256, sha256.New},
	"SCRAM-SHA-512": {security.ScramSHA512, sha512.New},
}

func (c *config) addUser(method, user, pass string) {
	if methods := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}; !slices.Contains(methods, method) {
		c.err = fmt.Errorf("%w: unknown SASL method %q: use one of %v", cluster.ErrOption, method, methods)
	}
	c.logins[login{method, user}] = pass
}

// requireSASL gives the brokers a listener with SASL, and the users of PLAIN.
func (c *config) requireSASL() {
	if len(c.logins) == 0 {
		Superuser("SCRAM-SHA-256", "admin", "admin")(c)
	}
	c.Listeners = []cluster.Listener{{Name: string(cluster.SASLPlaintext), Protocol: cluster.SASLPlaintext, Listen: c.Listen}}
	c.Listen = nil
	c.Users = map[string]string{}
	for l, password := range c.logins {
		if l.method == "PLAIN" {
			c.Users[l.user] = password
		}
	}
}

// bindUsers leaves each user with exactly the methods of the options. A new cluster has SCRAM
// credentials for the users of PLAIN, and for no others.
func (c *Cluster) bindUsers() error {
	if !c.config.sasl {
		return nil
	}
	for method, scram := range scramMethods {
		q := &kmsg.AlterUserSCRAMCredentialsRequest{}
		for l, password := range c.config.logins {
			_, wanted := c.config.logins[login{method, l.user}]
			switch {
			case l.method == method:
				salt := []byte(rand.Text())
				salted, err := pbkdf2.Key(scram.hash, password, salt, security.MinIterations, scram.hash().Size())
				if err != nil {
					return err
				}
				q.Upsertions = append(q.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
					Name: l.user, Mechanism: scram.mechanism, Iterations: security.MinIterations, Salt: salt, SaltedPassword: salted,
				})
			case l.method == "PLAIN" && !wanted:
				q.Deletions = append(q.Deletions, kmsg.AlterUserSCRAMCredentialsRequestDeletion{Name: l.user, Mechanism: scram.mechanism})
			}
		}
		if err := c.alterCredentials(q); err != nil {
			return err
		}
	}
	return c.cluster.Stage().Propagate()
}

func (c *Cluster) alterCredentials(q *kmsg.AlterUserSCRAMCredentialsRequest) error {
	response, err := ask[*kmsg.AlterUserSCRAMCredentialsResponse](c, q)
	if err != nil {
		return err
	}
	for _, r := range response.Results {
		if err := refusal(r.ErrorCode, r.ErrorMessage); err != nil {
			return fmt.Errorf("kfake: user %q: %w", r.User, err)
		}
	}
	return nil
}
