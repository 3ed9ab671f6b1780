package clientlog_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"unicode"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/requests"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

const requestLog = "msg=request "

func TestEachRequestGetsOneLine(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		for _, api := range s.ask(&kmsg.ApiVersionsRequest{}).(*kmsg.ApiVersionsResponse).ApiKeys {
			name := kmsg.NameForKey(api.ApiKey)
			if name == "UnregisterBroker" {
				continue // It would remove the only broker.
			}
			if name == "Produce" {
				api.MinVersion = 3
			}
			for version := api.MinVersion; version <= api.MaxVersion; version++ {
				if s.ask(metadata("orders")).(*kmsg.MetadataResponse).Topics[0].ErrorCode != 0 {
					s.CreateTopic("orders", 1)
				}
				id := s.ask(metadata("orders")).(*kmsg.MetadataResponse).Topics[0].TopicID
				q, err := requests.New(api.ApiKey, version, requests.Names{Topic: "orders", TopicID: id, Group: "readers", TransactionalID: "writer", Other: "x"})
				if err != nil {
					s.t.Fatal(err)
				}
				s.take("")
				s.ask(q)
				lines := s.take(requestLog)
				if len(lines) != 1 || !strings.Contains(lines[0], fmt.Sprintf(" request=%s version=%d ", name, version)) {
					s.t.Fatalf("%s v%d has the log %q", name, version, lines)
				}
				line, _, _ := strings.Cut(lines[0], " errors=")
				for sent, logged := range map[string]string{"orders": "orders", string(id[:]): "orders", "readers": "group=readers", "writer": "transactionalID=writer"} {
					if bytes.Contains(q.AppendTo(nil), []byte(sent)) && !strings.Contains(line, logged) {
						s.t.Errorf("%s is missing: %s", logged, line)
					}
				}
			}
		}
	})
}

func TestLinesShowWhyAClientWaits(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		s.ask(metadata("a", "orders", "b", "?"))
		s.want(requestLog, `topics="a, orders, b, ?" errors="UNKNOWN_TOPIC_OR_PARTITION for a and 1 more, INVALID_TOPIC_EXCEPTION for ?" advertised=`+s.Bootstrap())
		s.ask(fetch("a"))
		s.want("broker=0 clientID=shop client=", `errors="UNKNOWN_TOPIC_OR_PARTITION for a/0"`)
		s.ask(&kmsg.ListOffsetsRequest{Version: 1, Topics: []kmsg.ListOffsetsRequestTopic{{
			Topic: "orders", Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}},
		}}})
		s.want(requestLog, "topics=orders timestamp=latest took=")

		session := s.ask(fetch("orders")).(*kmsg.FetchResponse).SessionID
		s.ask(&kmsg.FetchRequest{Version: 11, ReplicaID: -1, SessionID: session, SessionEpoch: 1})
		s.want(requestLog, `offsets="orders/0 at 0" recordBytes=0 took=500ms`, "topics=orders recordBytes=0")

		s.TransactionCoordinator("writer")
		p := s.ask(&kmsg.InitProducerIDRequest{TransactionalID: new("writer"), TransactionTimeoutMillis: 60_000}).(*kmsg.InitProducerIDResponse)
		write := produce("orders", -1, rawclient.NewBatch("a book").From(p.ProducerID, p.ProducerEpoch, 0).InTransaction())
		write.TransactionID = new("writer")
		committed := fetch("orders")
		committed.IsolationLevel = 1
		s.ask(committed, write, fetch("orders"), committed)
		s.want("openTransaction", `recordBytes=0 openTransaction="orders/0 at 0"`)
	})
}

func TestLinesOfRequestsWithoutAResponse(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		_ = s.dial("shop").Send(produce("orders", 0, rawclient.NewBatch("a book")))
		s.want(requestLog, "topics=orders response=none took=")
		s.ask(&kmsg.FetchRequest{})
		s.want(requestLog, "request=Fetch version=0 response=none reason=")
		_ = s.dial("shop").Write([]byte("\x00\x00\x00\x0c\x03\xe7\x00\x00\x00\x00\x00\x01\x00\x02me"))
		s.want(requestLog, `request="key 999" version=0 response=none`)
		_ = s.dial("shop").Write([]byte("\x00\x00\x00\x01\x00"))
		s.want(requestLog, "request=malformed response=none")
		for _, fault := range []minikafka.Fault{{Effect: minikafka.LoseAnswer}, {Effect: minikafka.CutAnswer}} {
			s.Fault(fault)
			s.ask(metadata("orders"))
			s.want(requestLog, `topics=orders response=none reason="faults: connection closed on purpose"`)
		}
	})
}

func TestLinesHaveNoSecrets(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		const login = "\x00ann\x00secret"
		token := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte(login)}
		s.ask(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}, token, produce("orders", -1, rawclient.NewBatch("secret")), fetch("orders"),
			&kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders",
				Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "retention.ms", Value: new("secret")}},
			}}})
		for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256", "OAUTHBEARER"} {
			conn := s.dial("shop")
			_, _ = conn.Request(&kmsg.SASLHandshakeRequest{Mechanism: mechanism})
			_ = conn.Write([]byte("\x00\x00\x00\x0b" + login))
			_, _ = conn.ReadFrame()
		}
		log := strings.Join(s.take(""), "\n")
		if strings.Count(log, requestLog) != 11 || strings.Count(log, `request="SASL token"`) != 3 || strings.Contains(log, "secret") {
			s.t.Errorf("want 11 requests without the secret, got:\n%s", log)
		}
	}, minikafka.User("ann", "secret"))
}

func TestLinesAreShortAndPrintable(t *testing.T) {
	onStage(t, slog.LevelDebug, func(s *stage) {
		for _, odd := range []string{"\x7f", strings.Repeat("\n\x1b\u009b\"", 1000)} {
			var topics []string
			for i := range 500 {
				topics = append(topics, fmt.Sprint(i, odd))
			}
			_, _ = s.dial(odd).Request(metadata(topics...))
			lines := s.take(requestLog)
			if len(lines) != 1 || len(lines[0]) > 2000 || strings.ContainsFunc(lines[0], unicode.IsControl) || !strings.Contains(lines[0], `, ..."`) {
				s.t.Errorf("got the log %.3000q", lines)
			}
		}
		longest := strings.Repeat("a", 250)
		if clientlog.Text(longest) != longest || clientlog.Text(longest+"a") != longest+"..." {
			s.t.Error("a text is not cut after 250 bytes")
		}
	})
}

// BenchmarkErrors shows that a response without errors costs no allocation.
func BenchmarkErrors(b *testing.B) {
	r := &broker.Request{Broker: &broker.Broker{}, Key: kmsg.Fetch}
	resp := &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{{Partitions: make([]kmsg.FetchResponseTopicPartition, 100)}}}
	var errs clientlog.Errors
	b.ReportAllocs()
	for b.Loop() {
		errs.Check(r, resp)
	}
}

// BenchmarkRequest compares each level with error, at which this package only looks for errors.
func BenchmarkRequest(b *testing.B) {
	for _, level := range []slog.Level{slog.LevelError, slog.LevelWarn, slog.LevelInfo, slog.LevelDebug} {
		b.Run(level.String(), func(b *testing.B) {
			logger := slog.New(slog.NewTextHandler(io.Discard, &slog.HandlerOptions{Level: level}))
			c := minikafka.Start(b, minikafka.Topic("orders", 1), minikafka.Logger(logger))
			conn, err := rawclient.Dial(b.Context(), c.Bootstrap())
			if err != nil {
				b.Fatal(err)
			}
			defer conn.Close()
			q := metadata("orders")
			b.ReportAllocs()
			for b.Loop() {
				if _, err := conn.Request(q); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
