package clientsuite_test

import (
	"testing"
	"testing/synctest"

	"github.com/minikafka/minikafka/internal/testkit/clientsuite"
)

func TestFranz(t *testing.T) {
	t.Parallel()
	for _, s := range clientsuite.For(clientsuite.Franz{}) {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			if s.Virtual {
				synctest.Test(t, func(t *testing.T) { s.Run(&clientsuite.Env{TB: t, Client: clientsuite.Franz{}, Virtual: true}) })
				return
			}
			s.Run(&clientsuite.Env{TB: t, Client: clientsuite.Franz{}})
		})
	}
}
