package fabric_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/replication/fabric"
)

func TestLinkIsImpairedUntilItsDelayedMessagesArrive(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, b := fabric.New(), fabric.Broker(0), fabric.Broker(1)
		respond := func(context.Context, fabric.Node, any) (any, error) { return nil, nil }
		want := func(when string, impaired bool) {
			if synctest.Wait(); f.Impaired(b, a) != impaired {
				t.Errorf("%s: impaired is %v", when, !impaired)
			}
		}
		port, _ := f.Join(a, respond)
		want("before it joins", true)
		_, _ = f.Join(b, respond)
		want("without a fault", false)
		f.Delay(a, b, time.Minute, 0)
		go func() { _, _ = port.Call(t.Context(), b, nil) }()
		want("during the delay", true)
		f.Delay(a, b, 0, 0)
		want("while the message is on its way", true)
		time.Sleep(time.Minute)
		want("afterwards", false)
	})
}
