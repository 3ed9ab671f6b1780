package election

import (
	"time"

	"github.com/minikafka/minikafka/internal/base/standstill"
)

// afterFault is [time.AfterFunc] for a timeout that a busy machine alone must not cause. It calls f after d if
// impaired returns true then, and otherwise starts over.
func afterFault(d time.Duration, impaired func() bool, f func()) (stop func()) {
	return standstill.AfterFunc(d, func() bool {
		if !impaired() {
			return false
		}
		f()
		return true
	})
}
