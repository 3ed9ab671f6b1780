package adminapi

import (
	"math"
	"testing"

	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/server/broker"
)

func TestLongestTokenLifetime(t *testing.T) {
	t.Parallel()
	const config = "delegation.token.max.lifetime.ms"
	static := configs.BrokerValues{Static: map[string]string{config: "9223372036854775807"}}
	r := &broker.Request{Broker: &broker.Broker{Static: static}}
	for period, want := range map[int64]int64{-1: math.MaxInt64, math.MaxInt64: math.MaxInt64, 500: 1500} {
		if got := lifetime(r, 1000, period, config); got != want {
			t.Errorf("a period of %d ms ends at %d, want %d", period, got, want)
		}
	}
}
