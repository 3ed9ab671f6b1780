package engine_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/faketest"
)

func TestFailureBesideAcceptedFindings(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		fail func(stage)
		want string
	}{
		"in another topic": {
			func(c stage) { c.Sent("refunds", "refund-1", nil) },
			`^\S+ Lost: "refund-1"(?s:.*)\n1 record was lost\.(?s:.*)call Accept\("lost:refunds"\)\.\n`,
		},
		"of another kind": {
			func(c stage) {
				resending("order-1")(c)
				c.Sent("orders", "order-1", nil)
			},
			`^\S+ Duplicated: "order-1"(?s:.*)call Accept\("duplicated:orders"\)\.\n`,
		},
		"without a client": {
			func(c stage) { c.ExpectCount("refunds", 1) },
			`^\S+ Missing: (?s:.*)call Accept\("lost:refunds"\)\.\n`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := faketest.Try(func(r *faketest.T) {
				c := start(r, minikafka.Brokers(3), minikafka.Topic("orders", 1), minikafka.Topic("refunds", 1))
				c.Accept("lost:orders")
				losing("a pen")(c)
				row.fail(c)
			})
			if err == nil || !regexp.MustCompile(row.want).MatchString(err.Error()) {
				t.Errorf("got the failure\n%v\nwant %s", err, row.want)
			}
		})
	}
}

func TestFailedTestShowsAcceptedFindingsLast(t *testing.T) {
	t.Parallel()
	r := &skippable{}
	c := start(r, minikafka.Brokers(3), minikafka.Topic("orders", 1))
	c.Accept("lost:orders")
	losing("a pen")(c)
	resending("order-1")(c)
	r.Failure = "Its own assertion has failed."
	r.End()
	if log := strings.Join(r.Logs, "\n"); !regexp.MustCompile(`(?s)Duplicated: "order-1".*Lost: "a pen"`).MatchString(log) {
		t.Errorf("want the duplicate before the accepted loss:\n%s", log)
	}
}
