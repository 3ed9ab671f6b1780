package audit_test

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/server/audit"
)

var errUndelivered = errors.New("the client has reported no delivery")

// compareSent passes the client's reports to Sent, which must then name exactly the lost and duplicated records of the books.
func (b *books) compareSent(t *testing.T, r *run, front *minikafka.Cluster) {
	for i := range r.sent {
		value := strconv.Itoa(i)
		var err error
		if r.producer.Outcome(value) != "delivered" {
			err = errUndelivered
		}
		front.Sent(topic, value, err)
	}
	report := front.Audit()
	for _, kind := range []audit.Kind{audit.Lost, audit.Duplicated} {
		got, want := slices.Sorted(slices.Values(valuesOf(report, kind))), slices.Sorted(slices.Values(b.truth[kind]))
		if !slices.Equal(got, want) {
			t.Errorf("%s: with Sent the audit names %v, and the books have %v", kind, got, want)
		}
	}
}
