package producertest_test

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

// This file tests the workload dropped-handshake.

// stopsAtDroppedHandshakes fails all sends for some time after a broker has hung up in a handshake.
func stopsAtDroppedHandshakes(lasts time.Duration) habit {
	return func(s *shop) {
		var drops atomic.Int64
		var latest atomic.Pointer[time.Time]
		s.failsWhile(func() bool { return drops.Load() >= 3 && time.Since(*latest.Load()) < lasts }) // A crash can hit one by chance.
		s.opts = append(s.opts, kgo.WithHooks(requestHook(func(key int16, e kgo.BrokerE2E) {
			if key == kmsg.ApiVersions.Int16() && errors.Is(e.ReadErr, io.EOF) {
				latest.Store(new(time.Now()))
				drops.Add(1)
			}
		})))
	}
}

func breaksWhenHandshakesFail(s *shop) { stopsAtDroppedHandshakes(time.Hour)(s) }

func onlyOutages() change {
	return skipAllBut("long-outage", "late-brokers", "connection-reset", "after-refusal", "dropped-handshake")
}

func TestSendMayFailWhileHandshakesAreDropped(t *testing.T) {
	t.Parallel()
	var failures atomic.Int64
	failsFast := func(s *shop) {
		s.failsWhile(func() bool { return s.ping() != nil && failures.Add(1) > 0 })
	}
	mustPass(t, testShop(t, failsFast, only("dropped-handshake")))
	if failures.Load() == 0 {
		t.Error("no send has failed")
	}
}

// Such code keeps the virtual clock still, so the outage could not end by its time.
func TestCodeMayConnectAgainAtOnce(t *testing.T) {
	t.Parallel()
	const giveUpAfter = 5000
	var attempts atomic.Int64
	neverPauses := func(s *shop) {
		s.opts = append(s.opts, kgo.RequestRetries(0))
		s.send = func(records []workload.Record) {
			for s.ping() != nil && attempts.Add(1) < giveUpAfter {
			}
			s.produce(records)
		}
	}
	mustPass(t, testShop(t, neverPauses, only("dropped-handshake")))
	// The outage drops 1,000 connections. An attempt makes about ten, depending on the release of franz-go.
	if n := attempts.Load(); n < 50 || n >= giveUpAfter {
		t.Errorf("%d attempts have failed, want about 100", n)
	}
}

func TestCodeThatSkipsRefusalsNeedNotOutliveAFailedSend(t *testing.T) {
	t.Parallel()
	stopsAtItsFirstError := func(s *shop) {
		var hasFailed atomic.Bool
		s.failsWhile(func() bool {
			if s.ping() != nil {
				hasFailed.Store(true)
			}
			return hasFailed.Load()
		})
	}
	mustFind(t, testShop(t, stopsAtItsFirstError, only("dropped-handshake")), "unrecovered")
	mustPass(t, testShop(t, stopsAtItsFirstError, only("dropped-handshake"), skip("write-refused")))
	mustFind(t, testShop(t, breaksWhenHandshakesFail, only("dropped-handshake"), skip("write-refused")), "unrecovered")
}

func TestSkipOfAnOutageCoversDroppedHandshakes(t *testing.T) {
	t.Parallel()
	mustFind(t, testShop(t, breaksWhenHandshakesFail, onlyOutages()), "unrecovered")
	for _, name := range []string{"long-outage", "late-brokers", "late-brokers/down", "connection-reset", "after-refusal"} {
		mustPass(t, testShop(t, breaksWhenHandshakesFail, onlyOutages(), skip(name)))
	}
}

// The shop needs almost the whole Timeout to recover.
func TestDroppedHandshakeWaitsForTheRecovery(t *testing.T) {
	t.Parallel()
	mustPass(t, testShop(t, stopsAtDroppedHandshakes(55*time.Second), onlyOutages(), failOnUntested))
}
