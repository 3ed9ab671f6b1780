package backstage

import "github.com/minikafka/minikafka/server/faults"

// CheckBrokers returns the error of find for the first unknown broker that a fault names.
func CheckBrokers[N any](all []faults.Fault, find func(int32) (N, error)) error {
	for _, f := range all {
		for _, id := range f.Brokers {
			if _, err := find(id); err != nil {
				return err
			}
		}
	}
	return nil
}

type handle interface {
	Wait(n int) error
	Remove()
}

// WaitRequest waits for the next request to which a fault would apply.
func WaitRequest[H handle](which faults.Fault, add func(...faults.Fault) (H, error)) error {
	which.Effect = faults.Observe
	h, err := add(which)
	if err != nil {
		return err
	}
	defer h.Remove()
	return h.Wait(1)
}
