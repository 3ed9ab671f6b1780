package engine_test

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/protocol/network"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/faults"
)

// visit is a test in virtual time whose clients send single requests.
type visit struct {
	*minikafka.Cluster
	t *testing.T
}

func runVisit(t *testing.T, opts []minikafka.Option, play func(visit)) (report *minikafka.Report) {
	synctest.Test(t, func(t *testing.T) {
		c := minikafka.Start(t, append([]minikafka.Option{minikafka.Topic("orders", 1), minikafka.InMemory(), minikafka.LogLevel(slog.LevelError)}, opts...)...)
		c.Accept("lost")
		play(visit{c, t})
		synctest.Wait()
		report = c.Audit()
	})
	return report
}

func (v visit) dial() net.Conn {
	conn, err := v.DialContext(v.t.Context(), "tcp", v.Addrs()[0])
	if err != nil {
		v.t.Fatal(err)
	}
	v.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// send sends requests on a new connection. Some of them end it.
func (v visit) send(clientID string, requests ...kmsg.Request) *rawclient.Conn {
	conn := rawclient.New(v.dial(), clientID)
	for _, q := range requests {
		_, _ = conn.Request(q)
	}
	return conn
}

func orderAt(acks int16, value string, timestampMs int64) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 7, Acks: acks, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: rawclient.NewBatch(value).At(timestampMs).Bytes()}},
	}}}
}

func orderNow(acks int16, value string) kmsg.Request {
	return orderAt(acks, value, time.Now().UnixMilli())
}

func (v visit) logIn(clientID, mechanism, token string, then ...kmsg.Request) *rawclient.Conn {
	login := []kmsg.Request{&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism}, &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte(token)}}
	return v.send(clientID, append(login, then...)...)
}

func (v visit) expiredToken() string {
	token := v.OAuthToken("ann", time.Second)
	time.Sleep(time.Minute)
	return "n,,\x01auth=Bearer " + token + "\x01\x01"
}

func (v visit) limitProducers(bytesPerSecond float64) {
	v.send("admin", &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id"}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: bytesPerSecond}},
	}}})
	time.Sleep(time.Second)
}

// Each case expects one record more than it stores. want matches the lines "seen", the cause and the remedy of the first finding.
func TestMissingRecordsGetTheCauseThatBrokersSaw(t *testing.T) {
	t.Parallel()
	const password, guess, unseen = "\x00ann\x00secret", "\x00ann\x00guess", `^; The records never reached a broker; No broker can see why.* flush\.$`
	user := []minikafka.Option{minikafka.User("ann", "secret")}
	metadata := &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
	for name, test := range map[string]struct {
		opts []minikafka.Option
		play func(visit)
		want string
	}{
		"nothing": {nil, func(v visit) { v.send("shop", orderNow(-1, "a")) }, unseen},
		"acks=0":  {nil, func(v visit) { v.send("shop", orderNow(0, "a")) }, "acks=0 is not told.*Set acks=all"},
		"a wrong password": {
			user, func(v visit) { v.logIn("shop", "PLAIN", guess) }, `refused the authentication of "shop".*credentials are wrong; Check the client's user`,
		},
		"a wrong password of another program": {user, func(v visit) {
			v.logIn("shop", "PLAIN", password, orderNow(-1, "a"))
			v.logIn("billing", "PLAIN", password, metadata)
			v.logIn("billing", "PLAIN", guess)
		}, unseen},
		"an expired token": {user, func(v visit) {
			v.logIn("shop", "OAUTHBEARER", v.expiredToken(), &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte{1}})
		}, "authentication.*token has expired; .*a new token"},
		"an expired token whose refusal is overlooked": {
			user, func(v visit) { v.logIn("shop", "OAUTHBEARER", v.expiredToken(), metadata) }, "token has expired",
		},
		"an expired session": {append(user, minikafka.Config("connections.max.reauth.ms", "5000")), func(v visit) {
			conn := v.logIn("shop", "PLAIN", password, orderNow(-1, "a"))
			time.Sleep(time.Minute)
			_, _ = conn.Request(metadata)
		}, "SASL session had expired.*Make the client authenticate again"},
		"an unknown authority": {[]minikafka.Option{minikafka.TLS()}, func(v visit) {
			_ = tls.Client(v.dial(), &tls.Config{ServerName: "localhost"}).Handshake()
		}, "TLS handshake has failed; Let the client trust"},
		"a check of the port": {[]minikafka.Option{minikafka.TLS()}, func(v visit) { _ = v.dial().Close() }, unseen},
		"no ACL": {
			[]minikafka.Option{minikafka.Config("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")},
			func(v visit) { v.send("shop", metadata) }, "TOPIC_AUTHORIZATION_FAILED; Add an ACL",
		},
		"a producer that has only asked for metadata": {nil, func(v visit) { v.send("sarama", metadata) }, "waiting for all results before Close"},
		"clients of two libraries": {nil, func(v visit) {
			v.send("sarama", metadata)
			v.send("kgo", metadata)
		}, unseen},
		"an idle connection": {nil, func(v visit) {
			v.send("shop", orderNow(0, "a"))
			time.Sleep(11 * time.Minute)
		}, "idle for connections.max.idle.ms.*Set acks=all"},
		"an idle connection without records": {nil, func(v visit) {
			v.send("shop", metadata)
			time.Sleep(11 * time.Minute)
			v.send("shop", orderNow(1, "a"))
		}, unseen},
		"a quota": {nil, func(v visit) {
			v.limitProducers(10)
			v.send("shop", orderNow(-1, strings.Repeat("a", 1000)))
		}, "throttled the client for its quota producer_byte_rate.*Raise the quota producer_byte_rate"},
		"a refusal with acks=0": {
			[]minikafka.Option{minikafka.Config("message.max.bytes", "50")},
			func(v visit) { v.send("shop", orderNow(0, "a")) },
			"failed because .* MESSAGE_TOO_LARGE.*; Send smaller records.*max.message.bytes",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := runVisit(t, test.opts, func(v visit) {
				test.play(v)
				synctest.Wait()
				v.ExpectCount("orders", len(v.Records("orders"))+1)
			})
			missing := report.Find(audit.Missing)
			if len(missing) != 1 || !regexp.MustCompile("(?s)"+test.want).MatchString(strings.Join(missing[0].Seen, "\n")+"; "+missing[0].Cause+"; "+missing[0].Remedy) {
				t.Fatalf("want a missing record with %q, got: %v", test.want, report)
			}
			if f := missing[0]; f.ClientRefused != strings.Contains(f.Cause, "could not be sent") {
				t.Errorf("ClientRefused is %v for the cause %q", f.ClientRefused, f.Cause)
			}
		})
	}
}

func TestDuplicateNamesTheQuota(t *testing.T) {
	t.Parallel()
	report := runVisit(t, nil, func(v visit) {
		v.limitProducers(100)
		impatient := v.send("shop", orderNow(-1, strings.Repeat("a", 2000)))
		second := orderNow(-1, "b")
		if err := impatient.Send(second); err != nil {
			v.t.Fatal(err)
		}
		time.Sleep(time.Second)
		_ = impatient.Close()
		v.send("shop", second)
		time.Sleep(time.Minute)
	})
	if found := report.Duplicated(); len(found) != 1 || !strings.Contains(found[0].Cause, "quota producer_byte_rate") {
		t.Errorf("want a duplicate because of the quota, got: %v", report)
	}
}

func TestRecordsThatExpireOnArrivalGetANote(t *testing.T) {
	t.Parallel()
	const week = 7 * 24 * time.Hour
	before := func(age time.Duration) func() int64 { return func() int64 { return time.Now().Add(-age).UnixMilli() } }
	seconds := func() int64 { return time.Now().Unix() }
	for name, test := range map[string]struct {
		opts      []minikafka.Option
		timestamp func() int64
		want      string
	}{
		"seconds":           {nil, seconds, "older than its retention.ms.*look like seconds.*in milliseconds, or .*LogAppendTime"},
		"just too old":      {nil, before(week + time.Second), `older than its retention.ms.*newer ones\. Send recent .*LogAppendTime\.$`},
		"just young enough": {nil, before(week - time.Second), "^$"},
		"no timestamp":      {nil, func() int64 { return -1 }, "^$"},
		"no retention":      {[]minikafka.Option{minikafka.Config("log.retention.ms", "-1")}, seconds, "^$"},
		"the broker's time": {[]minikafka.Option{minikafka.Config("log.message.timestamp.type", "LogAppendTime")}, seconds, "^$"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := runVisit(t, test.opts, func(v visit) { v.send("shop", orderAt(-1, "a", test.timestamp())) })
			if notes := strings.Join(report.Limits, " "); report.Acknowledged != 1 || !regexp.MustCompile(test.want).MatchString(notes) {
				t.Errorf("want notes like %q, got: %v", test.want, report)
			}
			var decoded minikafka.Report // as the command gets it
			encoded, _ := json.Marshal(report)
			if err := json.Unmarshal(encoded, &decoded); err != nil {
				t.Fatal(err)
			}
			verdict, _, _ := strings.Cut(strings.Join(strings.Fields(decoded.String()), " "), `"shop"`)
			if strings.Contains(verdict, "see the note") != (len(report.Limits) > 0) {
				t.Errorf("the verdict must point to the note, and only if there is one: %v", report)
			}
		})
	}
}

// A broker cannot tell a producer without retries from one that has ended while it waited to retry.
func TestUnansweredRecordGetsRetriesAndAWait(t *testing.T) {
	t.Parallel()
	report := runVisit(t, nil, func(v visit) {
		v.Fault(faults.Fault{APIs: []string{"Produce"}, Effect: faults.CloseBeforeWork})
		v.send("shop", orderNow(-1, "a"))
	})
	found := report.Find(audit.Abandoned)
	if len(found) != 1 || !regexp.MustCompile("^If .* retry for longer.*\nIf .* wait for the send").MatchString(found[0].Remedy) {
		t.Errorf("want an abandoned record with retries and a wait, got: %v", report)
	}
}

// A broker before Kafka 2.4 refuses the only request in which a client names its library.
func TestLibraryIsRecognisedByAnOldBroker(t *testing.T) {
	t.Parallel()
	report := runVisit(t, []minikafka.Option{minikafka.KafkaVersion("2.3")}, func(v visit) {
		named := &kmsg.ApiVersionsRequest{Version: 4, ClientSoftwareName: "kafka-python", ClientSoftwareVersion: "3.0"}
		_ = v.send("billing").Send(named)
		synctest.Wait()
		v.send("billing", &kmsg.ApiVersionsRequest{Version: 2}, &kmsg.MetadataRequest{Version: 8}, orderNow(1, "a"))
	})
	if len(report.Producers) != 1 || report.Producers[0].Producer.Library != "kafka-python" {
		t.Errorf("the producers are %+v, want one of kafka-python", report.Producers)
	}
}

func TestMissingRecordShowsThatItHadNoLeader(t *testing.T) {
	t.Parallel()
	report := runVisit(t, []minikafka.Option{minikafka.Brokers(2), minikafka.Topic("lone", 1, minikafka.Replicas(0, 1))}, func(v visit) {
		v.Broker(1).Stop()
		time.Sleep(time.Minute)
		v.send("shop", &kmsg.MetadataRequest{Version: 9})
		v.Broker(1).Restart()
		v.WaitLeader("lone", 0)
		v.ExpectCount("lone", 1)
		v.ExpectCount("orders", 1)
	})
	for _, f := range report.Find(audit.Missing) {
		if saysSo := strings.Contains(strings.Join(f.Seen, "\n"), "broker 0 said that lone/0 has no leader"); saysSo != (f.Topic == "lone") {
			t.Errorf("the finding for %s has the lines %q", f.Topic, f.Seen)
		}
	}
	if report.Count(audit.Missing) != 2 {
		t.Errorf("want two missing records, got: %v", report)
	}
}

// reservedPort gives a broker a listener whose port is known before the start, and which no other test can take.
type reservedPort struct {
	minikafka.ClientNetwork
	listener net.Listener
}

func (r reservedPort) Listen(string) (net.Listener, error) { return r.listener, nil }

func TestMissingRecordShowsAnotherAddress(t *testing.T) {
	t.Parallel()
	for host, isShown := range map[string]bool{"127.0.0.1": false, "localhost": false, "kafka.test": true} {
		free, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		check(t, err)
		_, port, _ := net.SplitHostPort(free.Addr().String())
		c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1), minikafka.Network(reservedPort{network.NewTCP(), free}), minikafka.Advertise(host+":"+port), minikafka.LogLevel(slog.LevelError))
		c.Produce("orders", 0, minikafka.Values("the test's own record")...)
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", free.Addr().String())
		check(t, err)
		_, err = rawclient.New(conn, "shop").Request(&kmsg.MetadataRequest{Version: 9})
		check(t, errors.Join(err, conn.Close()))
		c.ExpectCount("orders", 2)
		c.Accept("missing")

		text := c.Audit().String()
		if strings.Contains(text, "advertised the address "+c.Addrs()[0]) != isShown {
			t.Errorf("with the host %s, want the address to be shown: %t; got:\n%s", host, isShown, text)
		}
	}
}
