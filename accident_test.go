package minikafka

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestFailedTestNamesItsAccidents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		check := func(begin func(TB) *Cluster, kinds ...AccidentKind) {
			t.Helper()
			r := &failedRecorder{}
			c := begin(r)
			for _, kind := range kinds {
				a := c.Accident(kind, "orders", 0)
				c.Produce("orders", 0, Values("a book")...)
				a.Wait()
			}
			c.Accident(Pause, "orders", 0) // This one never happens.
			r.End()
			var named []AccidentKind
			text := strings.Join(r.Logs, "\n")
			for _, m := range regexp.MustCompile(`had the accident (\S+): the leader of orders/0`).FindAllStringSubmatch(text, -1) {
				named = append(named, AccidentKind(m[1]))
			}
			if latest := kinds[max(0, len(kinds)-5):]; !slices.Equal(named, latest) {
				t.Errorf("want %v in:\n%s", latest, text)
			}
		}
		own := func(t TB) *Cluster { return Start(t, Brokers(3), Topic("orders", 1)) }
		check(own, NoLeader, LeaderMoves)

		cluster := own(t).Unchecked()
		shared := func(t TB) *Cluster { return Use(t, cluster) }
		check(shared, CrashBeforeWrite)
		check(shared)
		check(shared, append(slices.Repeat([]AccidentKind{LeaderMoves}, 5), NoLeader)...)
	})
}

func TestFailedTestShowsItsReportOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := &failedRecorder{}
		c := Start(r, Topic("orders", 1), RequireNoLoss())
		c.Accident(WriteRefused, "orders", 0)
		_, _ = c.Unchecked().Produce("orders", 0, Values("a book")...)
		r.End()
		if text := strings.Join(r.Logs, "\n"); strings.Count(text, "seconds  broker 0") != 1 {
			t.Errorf("want one timeline in:\n%s", text)
		}
	})
}

func TestOwnRetryIsNotAbandoned(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := Start(t, Brokers(3), Topic("orders", 1))
		outage := c.Accident(NoLeader, "orders", 0)
		c.Produce("orders", 0, Values("a book")...)
		outage.Wait()
		if report := c.Audit(); len(report.Findings) > 0 {
			t.Error(report)
		}
	})
}
