package clients_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	kscram "github.com/twmb/franz-go/pkg/sasl/scram"
	"github.com/xdg-go/scram"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/faults"
)

// login is how a client authenticates.
type login struct{ mechanism, password string }

// sender sends records, and waits until all are acknowledged.
type sender interface {
	send(count int)
	awaitAll()
}

// TestSecurity connects each client with TLS and each mechanism of SASL. A leader crashes while they are authenticated, and a wrong password is
// refused.
func TestSecurity(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*testing.T, *minikafka.Cluster, login) sender{
		"franz-go": func(t *testing.T, c *minikafka.Cluster, l login) sender { return newFranzSender(t, c, l) },
		"sarama":   func(t *testing.T, c *minikafka.Cluster, l login) sender { return newSaramaSender(t, c, l) },
		"java": func(t *testing.T, c *minikafka.Cluster, l login) sender {
			return java(t, kafkaClients, "Client").authenticated(t, c, l)
		},
		"confluent": func(t *testing.T, c *minikafka.Cluster, l login) sender {
			return python(t, "confluent").authenticated(t, c, l)
		},
		"kafka-python": func(t *testing.T, c *minikafka.Cluster, l login) sender {
			return python(t, "kafka_python").authenticated(t, c, l)
		},
		"kafkajs": func(t *testing.T, c *minikafka.Cluster, l login) sender { return node(t).authenticated(t, c, l) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			authenticate(t, begin)
		})
	}
}

func authenticate(t *testing.T, begin func(*testing.T, *minikafka.Cluster, login) sender) {
	mechanisms := []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, 1), minikafka.TLS(), minikafka.User("alice", "secret"), minikafka.RequireNoLoss(),
		minikafka.Config("sasl.enabled.mechanisms", strings.Join(mechanisms, ","))) // Some clients make unsigned tokens.
	refused := make(chan struct{}, 1)
	c.Fault(faults.Fault{APIs: []string{"SASLAuthenticate"}, Count: faults.Always, Handle: func(q *faults.Request) (kmsg.Response, error) {
		answer, err := q.Work()
		if err == nil && answer.(*kmsg.SASLAuthenticateResponse).ErrorCode == kerr.SaslAuthenticationFailed.Code {
			select {
			case refused <- struct{}{}:
			default:
			}
		}
		return answer, err
	}})
	var clients []sender
	for _, m := range mechanisms {
		s := begin(t, c, login{m, "secret"})
		s.send(10)
		clients = append(clients, s)
	}
	for _, s := range clients {
		s.awaitAll()
	}
	leader := c.Leader(topic, 0)
	leader.Crash()
	for _, s := range clients {
		s.send(10)
	}
	for _, s := range clients {
		s.awaitAll()
	}
	begin(t, c, login{"SCRAM-SHA-256", "wrong"}).send(1)
	select {
	case <-refused:
	case <-time.After(patience):
		t.Error("waited for the refusal of a wrong password")
	}
	if got, want := len(c.Records(topic, 0)), 20*len(mechanisms); got != want {
		t.Errorf("%d records, expected %d", got, want)
	}
}

// authenticated starts a producer with the files that the cluster writes for clients, changed for the mechanism and the password.
func (c client) authenticated(t *testing.T, cluster *minikafka.Cluster, l login) sender {
	t.Helper()
	dir := t.TempDir()
	if err := cluster.Unchecked().ClientFiles(dir); err != nil {
		t.Fatal(err)
	}
	change := strings.NewReplacer("plain.PlainLoginModule", "scram.ScramLoginModule", "PLAIN", l.mechanism, `"plain"`, `"`+strings.ToLower(l.mechanism)+`"`,
		"secret", l.password)
	token := cluster.OAuthToken("alice", time.Hour)
	switch l.mechanism {
	case "PLAIN":
		change = strings.NewReplacer("secret", l.password)
	case "OAUTHBEARER":
		change = strings.NewReplacer("PLAIN", l.mechanism,
			"plain.PlainLoginModule required", `oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="alice"`,
			"sasl.username=alice", "enable.sasl.oauthbearer.unsecure.jwt=true", "sasl.password=secret", "sasl.oauthbearer.config=principal=alice",
			`"plain"`, `"oauthbearer"`, "secret", token)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.[pj][rs]*"))
	for _, name := range files {
		var text []byte
		if text, err = os.ReadFile(name); err == nil {
			err = os.WriteFile(name, []byte(change.Replace(string(text))), 0o600)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	c.env = append(c.env, "KAFKA_CLIENT_FILES="+dir)
	return c.produce(t, cluster, "idempotent")
}

// franzSender is franz-go.
type franzSender struct {
	t      *testing.T
	client *kgo.Client
}

func newFranzSender(t *testing.T, c *minikafka.Cluster, l login) sender {
	t.Helper()
	m := map[string]sasl.Mechanism{
		"PLAIN":         plain.Auth{User: "alice", Pass: l.password}.AsMechanism(),
		"SCRAM-SHA-256": kscram.Auth{User: "alice", Pass: l.password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": kscram.Auth{User: "alice", Pass: l.password}.AsSha512Mechanism(),
		"OAUTHBEARER":   oauth.Auth{Token: c.OAuthToken("alice", time.Hour)}.AsMechanism(),
	}[l.mechanism]
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.DefaultProduceTopic(topic), kgo.DialTLSConfig(c.ClientTLS("alice")), kgo.SASL(m),
		kgo.MetadataMinAge(backoff))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return &franzSender{t, client}
}

func (s *franzSender) send(count int) {
	for range count {
		s.client.Produce(context.Background(), kgo.StringRecord("x"), func(_ *kgo.Record, err error) {
			if err != nil && !errors.Is(err, kgo.ErrClientClosed) {
				s.t.Error(err)
			}
		})
	}
}

func (s *franzSender) awaitAll() {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	if err := s.client.Flush(ctx); err != nil {
		s.t.Error(err)
	}
}

// saramaSender is sarama, which has its users bring SCRAM.
type saramaSender struct {
	t        *testing.T
	producer func() (sarama.SyncProducer, error)
	answers  sync.WaitGroup
}

func newSaramaSender(t *testing.T, c *minikafka.Cluster, l login) sender {
	t.Helper()
	cfg := saramaConfig(c.DialContext)
	cfg.Net.TLS.Enable, cfg.Net.TLS.Config = true, c.ClientTLS("alice")
	cfg.Net.SASL.Enable, cfg.Net.SASL.Mechanism = true, sarama.SASLMechanism(l.mechanism)
	cfg.Net.SASL.User, cfg.Net.SASL.Password = "alice", l.password
	cfg.Net.SASL.TokenProvider = saramaToken(c.OAuthToken("alice", time.Hour))
	cfg.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &saramaScram{hash: l.mechanism} }
	cfg.Producer.Idempotent, cfg.Net.MaxOpenRequests, cfg.Producer.RequiredAcks = true, 1, sarama.WaitForAll
	cfg.Producer.Retry.Max, cfg.Producer.Retry.Backoff = tries, backoff
	cfg.Producer.Return.Successes = true
	if l.password != "secret" {
		cfg.Metadata.Retry.Max = 0 // It would try for seconds to come, and cannot be stopped.
	}
	s := &saramaSender{t: t, producer: sync.OnceValues(func() (sarama.SyncProducer, error) { return sarama.NewSyncProducer(c.Addrs(), cfg) })}
	t.Cleanup(s.answers.Wait)
	return s
}

func (s *saramaSender) send(count int) {
	s.answers.Go(func() {
		p, err := s.producer()
		for i := 0; i < count && err == nil; i++ {
			_, _, err = p.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("x")})
		}
		if err != nil && !errors.Is(err, sarama.ErrSASLAuthenticationFailed) {
			s.t.Error(err)
		}
	})
}

func (s *saramaSender) awaitAll() { s.answers.Wait() }

type saramaToken string

func (t saramaToken) Token() (*sarama.AccessToken, error) {
	return &sarama.AccessToken{Token: string(t)}, nil
}

// saramaScram is the client that sarama's examples have.
type saramaScram struct {
	hash string
	*scram.ClientConversation
}

func (s *saramaScram) Begin(user, password, id string) error {
	hash := scram.SHA256
	if s.hash == "SCRAM-SHA-512" {
		hash = scram.SHA512
	}
	client, err := hash.NewClient(user, password, id)
	if err == nil {
		s.ClientConversation = client.NewConversation()
	}
	return err
}
