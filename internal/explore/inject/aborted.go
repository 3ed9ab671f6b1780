package inject

import (
	"fmt"

	"github.com/minikafka/minikafka/internal/accident"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// WriteAbortedCopy is the fault that an aborted transaction with a copy of the first record comes before the held input.
func (s *Steps) WriteAbortedCopy() error {
	p, first := s.env.Command.Input.First()
	if err := s.writeAborted(p, first); err != nil {
		return fmt.Errorf("write an aborted transaction to %v: %w", p, err)
	}
	s.fault(fmt.Sprintf("a copy of the first record was written to %v, and its transaction was aborted", p))
	return nil
}

func (s *Steps) writeAborted(p accident.Target, r cluster.Record) error {
	w, err := engine.NewTxnWriter(s.ctx, s.env.Cluster, "minikafka-aborted-input", p.Topic)
	if err != nil {
		return err
	}
	if err := w.Write(p.Partition, r); err != nil {
		return err
	}
	return w.Abort()
}
