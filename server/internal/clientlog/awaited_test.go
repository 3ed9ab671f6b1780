package clientlog_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
)

// joinAlone lets the client "old" become the only member of the group readers, and returns its next heartbeat.
func joinAlone(s *stage, syncs bool) kmsg.Request {
	conn := s.dial("old")
	resp, err := conn.Request(join("range"))
	if err != nil {
		s.t.Fatal(err)
	}
	joined := resp.(*kmsg.JoinGroupResponse)
	if syncs {
		s.ask(&kmsg.SyncGroupRequest{Group: "readers", MemberID: joined.MemberID, Generation: joined.Generation})
	}
	return &kmsg.HeartbeatRequest{Group: "readers", MemberID: joined.MemberID, Generation: joined.Generation}
}

func TestGroupSaysWhomItWaitsFor(t *testing.T) {
	classic := func(s *stage) kmsg.Request {
		beat := joinAlone(s, true)
		if err := s.dial("new").Send(join("range")); err != nil {
			s.t.Fatal(err)
		}
		return beat
	}
	modern := func(s *stage) kmsg.Request {
		s.CreateTopic("bills", 2)
		bills := func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.SubscribedTopicNames = []string{"bills"} }
		resp, err := s.dial("old").Request(heartbeat("a", bills))
		if err != nil {
			s.t.Fatal(err)
		}
		s.ask(heartbeat("b", bills))
		epoch := resp.(*kmsg.ConsumerGroupHeartbeatResponse).MemberEpoch
		return &kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "readers", MemberID: "a", MemberEpoch: epoch, RebalanceTimeoutMillis: -1}
	}
	for name, test := range map[string]struct {
		begin   func(*stage) (heartbeat kmsg.Request)
		isAlive bool
		want    string
		left    time.Duration
	}{
		"a killed member":                     {classic, false, "silent member", 37 * time.Second},
		"a busy member":                       {classic, true, "poll more often", 280 * time.Second},
		"a killed leader":                     {func(s *stage) kmsg.Request { return joinAlone(s, false) }, false, "silent member", 37 * time.Second},
		"a killed member of the new protocol": {modern, false, "silent member", 37 * time.Second},
		"a busy member of the new protocol":   {modern, true, "poll more often", 281 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, slog.LevelWarn, func(s *stage) {
				s.Coordinator("readers")
				beat := test.begin(s)
				seconds := 8
				if test.isAlive {
					seconds = 20
				}
				for range seconds - 1 {
					time.Sleep(time.Second)
					if test.isAlive {
						_, _ = s.dial("old").Request(beat)
					}
				}
				s.want("")
				time.Sleep(time.Second)
				lines := s.take("")
				if len(lines) != 1 || !strings.Contains(lines[0], test.want) || !strings.HasSuffix(lines[0], "clientID=old timeLeft="+test.left.String()) {
					t.Errorf("want %q with %v left, got the log %q", test.want, test.left, lines)
				}
				g := s.Group("readers")
				if text := g.String(); strings.Count(text, "waits for") != 1 || !strings.Contains(text, `client "old", for `+test.left.String()) {
					t.Errorf("want a wait of %v for the client old, got %s", test.left, text)
				}
				if !test.isAlive {
					time.Sleep(test.left + time.Second)
					if text := s.Group("readers").String(); strings.Contains(text, `"old"`) {
						t.Errorf("the group still waits: %s", text)
					}
				}
			})
		})
	}
}

func TestStableGroupWaitsForNobody(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.Coordinator("readers")
		joinAlone(s, true)
		s.ask(heartbeat("a", func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.Group = "others" }))
		time.Sleep(time.Minute)
		s.want("")
	})
}

func TestStaticMemberMayBeAwayWhileNobodyNeedsItsPartitions(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.Coordinator("readers")
		s.CreateTopic("bills", 2)
		bills := func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.SubscribedTopicNames = []string{"bills"} }
		s.ask(heartbeat("a", bills, func(q *kmsg.ConsumerGroupHeartbeatRequest) { q.InstanceID = new("one") }),
			&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: "readers", MemberID: "a", InstanceID: new("one"), MemberEpoch: -2})
		time.Sleep(10 * time.Second)
		s.want("")
		s.ask(heartbeat("b", bills))
		time.Sleep(8 * time.Second)
		s.want("", "member=a clientID=shop timeLeft=27s")
	})
}

// kafka-go sends no further heartbeat once it knows of the rebalance, and joins when its fetch has ended.
func TestMemberMayCompleteALongFetch(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.Coordinator("readers")
		beat := joinAlone(s, true)
		if err := s.dial("new").Send(join("range")); err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		s.ask(beat)
		time.Sleep(16 * time.Second)
		s.want("")
		time.Sleep(time.Second)
		s.want("", "shorten its fetch wait")
	})
}

func TestExplainingDoesNotFailWithTheWritesOfTheGroup(t *testing.T) {
	onStage(t, slog.LevelWarn, func(s *stage) {
		s.MoveCoordinator("readers", 0)
		s.Broker(2).Crash()
		joinAlone(s, true)
		time.Sleep(30 * time.Second)
		s.want("awaited")
	}, minikafka.Brokers(3), minikafka.Config("min.insync.replicas", "3"))
}
