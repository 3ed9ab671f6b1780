package engine_test

import (
	"crypto/tls"
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// TestRefusalsAreExplained sends each request twice to a cluster without log options. The test's log has one line about it.
func TestRefusalsAreExplained(t *testing.T) {
	t.Parallel()
	send := func(requests ...kmsg.Request) func(net.Conn) {
		return func(conn net.Conn) {
			for _, q := range requests {
				_, _ = rawclient.New(conn, "shop").Request(q) // Some end their connections.
			}
		}
	}
	produce := func(version, acks int16, batch []byte) func(net.Conn) {
		return send(&kmsg.ProduceRequest{Version: version, Acks: acks, TimeoutMillis: 1000, Topics: []kmsg.ProduceRequestTopic{{
			Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}},
		}}})
	}
	write := func(bytes string) func(net.Conn) { return func(conn net.Conn) { _, _ = conn.Write([]byte(bytes)) } }
	useTLS := func(conn net.Conn) { _ = tls.Client(conn, &tls.Config{ServerName: "localhost"}).Handshake() }
	past := rawclient.NewBatch("a book").At(time.Date(1999, 12, 31, 0, 0, 0, 0, time.UTC).UnixMilli()) // A bubble begins a day later.
	corrupt, zstd := past.Bytes(), past
	corrupt[len(corrupt)-1]++
	zstd.Attributes = rawclient.Zstd
	future := past.At(time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()).Bytes()
	handshake := func(mechanism string) kmsg.Request {
		return &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: mechanism}
	}
	wrongPassword := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte("\x00ann\x00guess")}
	failing := func(c *minikafka.Cluster) {
		c.Fault(minikafka.Fault{APIs: []string{"Produce"}, Error: "MESSAGE_TOO_LARGE", Count: minikafka.Always})
	}

	for name, test := range map[string]struct {
		option  minikafka.Option
		prepare func(*minikafka.Cluster)
		client  func(net.Conn)
		want    string // "" means an empty log
	}{
		"a healthy producer":  {client: produce(9, -1, past.Bytes())},
		"a check of the port": {option: minikafka.TLS(), client: func(net.Conn) {}},
		"librdkafka's count":  {client: write("\x00\x00\x00\x12\x00\x03\x00\x0c\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00")},
		"an injected error":   {prepare: failing, client: produce(9, -1, past.Bytes())},

		"a dropped version":  {client: send(&kmsg.DescribeConfigsRequest{}), want: "request=DescribeConfigs version=0 oldestVersion=1"},
		"a large request":    {option: minikafka.Config("socket.request.max.bytes", "50"), client: produce(9, 1, past.Bytes()), want: "socket.request.max.bytes"},
		"a malformed body":   {client: write("\x00\x00\x00\x0b\x00\x03\x00\x01\x00\x00\x00\x01\x00\x00\x00"), want: "Metadata version 1, field Topics"},
		"a malformed header": {client: write("\x00\x00\x00\x0a\x00\x03\x00\x09\x00\x00\x00\x01\x00\x00"), want: "Metadata version 9, field TaggedFields"},
		"an unknown key":     {client: write("\x00\x00\x00\x0c\x03\xe7\x00\x00\x00\x00\x00\x01\x00\x02me"), want: "key=999"},
		"surplus bytes":      {client: write("\x00\x00\x00\x0c\x00\x12\x00\x00\x00\x00\x00\x01\x00\x00zz"), want: "ignoredBytes=2"},
		"a software name":    {client: send(&kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: "my client"}), want: `"my client"`},
		"unexpected TLS":     {client: useTLS, want: "uses TLS only if"},
		"missing TLS":        {option: minikafka.TLS(), client: send(&kmsg.MetadataRequest{}), want: "configure TLS"},
		"missing SASL":       {option: minikafka.User("ann", "secret"), client: send(&kmsg.MetadataRequest{}), want: "configure SASL"},
		"a wrong mechanism":  {option: minikafka.User("ann", "secret"), client: send(handshake("GSSAPI")), want: "sasl.enabled.mechanisms"},
		"a wrong password":   {option: minikafka.User("ann", "secret"), client: send(handshake("PLAIN"), wrongPassword), want: "credentials are wrong"},
		"a large batch":      {option: minikafka.Config("message.max.bytes", "50"), client: produce(9, 1, past.Bytes()), want: "max.message.bytes"},
		"a corrupt batch":    {client: produce(9, 1, corrupt), want: "error=CORRUPT_MESSAGE"},
		"a future timestamp": {client: produce(9, 0, future), want: "brokerTime=2000-01-01"},
		"a missing key":      {option: minikafka.Config("log.cleanup.policy", "compact"), client: produce(9, 1, past.Bytes()), want: "without key"},
		"invalid acks":       {client: produce(9, 2, past.Bytes()), want: "set acks"},
		"zstd too early":     {client: produce(6, 1, zstd.Bytes()), want: "uses zstd"},
		"a short session":    {client: send(&kmsg.JoinGroupRequest{Group: "g", SessionTimeoutMillis: 100}), want: "timeoutMs=100 minMs=6000"},
		"a long transaction": {
			client: send(&kmsg.InitProducerIDRequest{TransactionalID: new("t"), TransactionTimeoutMillis: 3_600_000}), want: "transaction.max.timeout.ms",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				opts := []minikafka.Option{minikafka.Topic("orders", 1), minikafka.InMemory()}
				if test.option != nil {
					opts = append(opts, test.option)
				}
				r := &faketest.T{}
				c := minikafka.Start(r, opts...)
				defer r.End()
				if test.prepare != nil {
					test.prepare(c)
				}
				for range 2 {
					conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
					if err != nil {
						t.Fatal(err)
					}
					test.client(conn)
					synctest.Wait()
					_ = conn.Close()
				}
				synctest.Wait()
				explained := len(r.Logs) == 1 && strings.Contains(r.Logs[0], test.want) && strings.Contains(r.Logs[0], "as Kafka does")
				if (test.want == "" && len(r.Logs) > 0) || (test.want != "" && !explained) {
					t.Errorf("want %q, got the log %q", test.want, r.Logs)
				}
			})
		})
	}
}

// logAfter returns the log of a cluster that has got some frames, each on a connection of its own.
func logAfter(t *testing.T, frames [][]byte, opts ...minikafka.Option) (log []string) {
	synctest.Test(t, func(t *testing.T) {
		r := &faketest.T{}
		c := minikafka.Start(r, append(opts, minikafka.Topic("orders", 1), minikafka.InMemory())...)
		defer r.End()
		for _, frame := range frames {
			conn, err := c.DialContext(t.Context(), "tcp", c.Addrs()[0])
			if err != nil {
				t.Fatal(err)
			}
			_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...)) // Some end their connections.
			synctest.Wait()
			_ = conn.Close()
		}
		log = r.Logs
	})
	return log
}

func frameOf(clientID string, q kmsg.Request) []byte {
	return kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, q, 1)[4:]
}

func TestEachMistakeGetsOneWarning(t *testing.T) {
	t.Parallel()
	cut := func(topic string, bytes int) []byte {
		frame := frameOf("shop", &kmsg.MetadataRequest{Version: 9, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}})
		return frame[:len(frame)-bytes]
	}
	produce := func(value string, damage func([]byte) []byte) []byte {
		return frameOf("shop", &kmsg.ProduceRequest{Version: 9, Topics: []kmsg.ProduceRequestTopic{{
			Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: damage(rawclient.NewBatch(value).At(1).Bytes())}},
		}}})
	}
	checksum := func(batch []byte) []byte {
		batch[len(batch)-1]++
		return batch
	}
	headers := func(batch []byte) []byte { return rawclient.Seal(checksum(batch)) }
	log := logAfter(t, [][]byte{cut("a", 1), cut("orders", 1), cut("a", 2), produce("a", checksum), produce("bc", checksum), produce("a", headers)})
	wanted := []string{"field TaggedFields", "field IncludeTopicAuthorizedOperations", "The expected crc is", "its header count is -1"}
	if !slices.EqualFunc(log, wanted, strings.Contains) {
		t.Errorf("want %q, got the log %q", wanted, log)
	}
}

func TestFloodOfMistakesLeavesRoomForOtherClients(t *testing.T) {
	t.Parallel()
	unknown := func(clientID string, key uint16) []byte {
		frame := frameOf(clientID, &kmsg.ApiVersionsRequest{})
		binary.BigEndian.PutUint16(frame, key)
		return frame
	}
	var frames [][]byte
	for key := range uint16(200) {
		frames = append(frames, unknown("fuzzer", 1000+key))
	}
	if log := logAfter(t, append(frames, unknown("shop", 1000))); len(log) != 51 || !strings.Contains(log[50], "clientID=shop") {
		t.Errorf("want 50 lines for the flood and one for the other client, got %q", log)
	}
}

func TestOlderVersionIsNotBlamedForWhatIsMissing(t *testing.T) {
	t.Parallel()
	frames := [][]byte{frameOf("shop", &kmsg.ProduceRequest{Version: 2})}
	for version, wanted := range map[string][]string{
		"3.9": {"lack the record formats 0 and 1", "although Kafka 3.9 serves it"},
		"4.0": {"too old for Kafka 4, so its connection is closed, as Kafka does"},
	} {
		if log := logAfter(t, frames, minikafka.KafkaVersion(version)); !slices.EqualFunc(log, wanted, strings.Contains) {
			t.Errorf("as %s: want %q, got the log %q", version, wanted, log)
		}
	}
}

func TestOldLibrdkafkaGetsAWarning(t *testing.T) {
	t.Parallel()
	for software, want := range map[string]int{
		"librdkafka 1.7.0": 1, "confluent-kafka-python 1.6.1-rdkafka-1.6.1": 1, "confluent-kafka-python 1.7.0-rdkafka-1.8.2": 0, "kgo 1.7.0": 0,
		"confluent-kafka-go 1.4.2": 1, "confluent-kafka-go 1.7.0": 1, "confluent-kafka-go 1.8.2": 0, "confluent-kafka-javascript 1.4.0": 0,
	} {
		name, version, _ := strings.Cut(software, " ")
		q := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: name, ClientSoftwareVersion: version}
		if log := logAfter(t, [][]byte{frameOf("shop", q)}); len(log) != want {
			t.Errorf("%s: want %d warnings, got %q", software, want, log)
		}
	}
}
