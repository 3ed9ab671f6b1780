package inject

import (
	"errors"

	"github.com/minikafka/minikafka/internal/explore/judge"
)

// CrashBrokers crashes all brokers, and drops the program's requests. Call RestartBrokers even if it fails.
func (s *Steps) CrashBrokers() (err error) {
	s.gate.holdAll(false)
	for _, broker := range s.env.Cluster.Brokers() {
		err = errors.Join(err, broker.Crash())
	}
	s.fault("all brokers went down")
	s.Drop()
	return err
}

// RestartBrokers restarts all brokers, and waits until the cluster is healthy.
func (s *Steps) RestartBrokers() (err error) {
	for _, broker := range s.env.Cluster.Brokers() {
		err = errors.Join(err, broker.Restart())
	}
	s.Note("the brokers were back")
	return errors.Join(err, s.env.Cluster.WaitHealthy())
}

// Break runs the user's --break. Call Mend even if it fails.
func (s *Steps) Break() error {
	if err := s.env.Command.Break(); err != nil {
		return judge.Undecided("--break %v", err)
	}
	s.fault("--break ran")
	return nil
}

// Mend runs the user's --mend, also if the run has ended.
func (s *Steps) Mend() error {
	err := s.env.Command.Mend()
	if err == nil {
		s.Note("--mend ran")
		return nil
	}
	s.result.Unmended = err
	return judge.Undecided("--mend %v", err)
}
