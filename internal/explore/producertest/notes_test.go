package producertest_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/workload"
)

func TestDifferentErrorsGetDifferentNotes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		errors [2]string
		notes  int
	}{
		{[2]string{"some records were refused", "the spool file is corrupt"}, 2},
		{[2]string{"10:00:01 order-7 failed at 127.0.0.1:4000", "10:00:12 order-19 failed at 127.0.0.1:4001"}, 1},
	} {
		var closes atomic.Int32
		r := testShop(t, func(s *shop) {
			var wasRefused atomic.Bool
			s.report = func(r workload.Record, err error) {
				wasRefused.CompareAndSwap(false, err != nil)
				s.to.Result(r.ID, err)
			}
			s.close = func() error {
				if err := s.client.Flush(s.ctx); err != nil || !wasRefused.Load() {
					return err
				}
				return errors.New(c.errors[closes.Add(1)%2])
			}
		}, only("single/write-refused"))
		if got := strings.Count(r.String(), "The code ended with an error"); got != c.notes || closes.Load() < 2 {
			t.Errorf("%d closes with %q: got %d notes, want %d:\n%s", closes.Load(), c.errors, got, c.notes, r)
		}
	}
}
