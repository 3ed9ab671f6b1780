package engine_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/minikafka/minikafka"
)

func TestAuditDescribesFailedSends(t *testing.T) {
	t.Parallel()
	type steps = []func(stage)
	fails := refused("order-1")
	restart := func(c stage) {
		c.Broker(0).Crash()
		c.Broker(0).Restart()
		c.WaitHealthy()
	}
	for name, row := range map[string]struct {
		steps steps
		want  string
	}{
		"refused":        {steps{sendingRefused("order-1"), fails}, `Send failed, not stored: "order-1" in orders/0 .* refused with INVALID_RECORD`},
		"stored":         {steps{sendingValue("order-1"), fails}, `Send failed, but stored: "order-1" in orders/0 .* No broker saw the send fail`},
		"aborted":        {steps{inTransaction("order-1", kgo.TryAbort), fails}, `not stored: .* The transaction has not been committed`},
		"encoded":        {steps{sendingValue("b3JkZXItMQ"), fails}, `Send failed: "order-1" .* cannot tell whether this one is stored`},
		"before a crash": {steps{fails, restart}, `in orders why No broker has received .* error No record`},
		"after a crash":  {steps{restart, fails}, `seen At \S+ broker 0 crashed why No broker has received .* error fix Give the topic three replicas.* If the error is a timeout, allow 30 s .* library .* No record`},
		"sent again":     {steps{fails, sendingValue("order-1"), succeeded("order-1")}, `^No acknowledged record was lost`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := start(t, minikafka.Topic("orders", 1))
			for _, step := range row.steps {
				step(c)
			}
			r := c.Audit()
			want := regexp.MustCompile(row.want + ".* first error of a send to orders: the send has failed")
			if !want.MatchString(strings.Join(strings.Fields(r.String()), " ")) || len(r.Findings) > 0 {
				t.Errorf("want %q and no findings, got %d in:\n%s", want, len(r.Findings), r)
			}
			if other := r.Only("payments").String(); strings.Contains(other, "failed") {
				t.Errorf("the audit of another topic is:\n%s", other)
			}
		})
	}
}
