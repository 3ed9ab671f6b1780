package reportcard

import (
	"testing"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// A fault that first waited for the replication would meet no request in flight.
func TestRowsGetTheAbruptView(t *testing.T) {
	t.Parallel()
	var started cluster.Cluster
	r, err := newRun(t.Context(), Options{
		Start: func(o cluster.Options) (_ cluster.Cluster, err error) {
			started, err = minikafka.New(func(all *minikafka.Options) { *all = o })
			return started, err
		},
		Environ: func(string, string) []string { return nil },
	}, rows[0])
	if err != nil {
		t.Fatal(err)
	}
	if r.Cluster == started || r.Cluster != engine.Abrupt(started) {
		t.Error("the faults of a row wait for the replication")
	}
	if err := r.end(); err != nil {
		t.Error(err)
	}
}
