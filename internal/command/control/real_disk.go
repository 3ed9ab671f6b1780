package control

import (
	"errors"
	"fmt"
	"strings"

	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// DiskError returns what is wrong with the real disk under a cluster, with the remedy. It returns nil if nothing is,
// and for Apache Kafka.
func DiskError(c cluster.Cluster) error { return engine.Of(c).DiskError() }

// DiskTrouble is the text of [DiskError], or "".
func DiskTrouble(c cluster.Cluster) string {
	if err := DiskError(c); err != nil {
		return err.Error()
	}
	return ""
}

// withDiskTrouble adds the trouble of the real disk to an error. Almost any error can be its result.
func (e *Executor) withDiskTrouble(err error) error {
	if errors.Is(err, cluster.ErrUnknownTopic) {
		return err
	}
	trouble := DiskTrouble(e.cluster)
	if strings.Contains(err.Error(), trouble) { // There is none, or a wait for a leader has given it as its reason.
		return err
	}
	return fmt.Errorf("%w\n%s", err, trouble)
}
