package auditor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/server/audit"
)

// The texts that earlier settlements have kept count towards those that each topic is promised.
func TestPromisedTextsAreBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t)
		s.do("bounds recent=1")
		s.ledger.bounds.textBytes = 0
		for i := range textsPromised + 10 {
			s.do(fmt.Sprint("send ", i, " error=INVALID_RECORD"))
		}
		if found := s.report().Find(audit.Abandoned); len(found) != 1 || len(found[0].All) != textsPromised {
			t.Errorf("want one finding that names %d records: %v", textsPromised, found)
		}
	})
}

// A finding has only the beginning of a record. A failed record that begins alike had the same offset and timestamp as a lost one.
func TestLostRecordIsNotTakenForAFailedOne(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("-", shownBytes+1)
	play(t, []situation{{
		"their ids are at their ends",
		"send x acks=1, send " + long + "a ms=1 acks=1 response=none client=other conn=2, elect keep=0, send y acks=1, send " + long + "b ms=1 acks=1, " +
			"elect keep=0, sent x y b, failed a",
		"lost x; lost y b", "!never reached a broker",
	}})
}
