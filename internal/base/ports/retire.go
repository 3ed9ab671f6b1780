// Package ports keeps the port of a stopped broker from other servers, while connections to it are refused.
package ports

import (
	"io"
	"sync"
)

// mostRetired is enough for 250 clusters of three brokers, and leaves most of the [Claimable] ports to other processes.
const mostRetired = 750

// retired has the guards of the retired ports, the oldest first. It belongs to the process, as do the clients that a test leaves behind.
var retired struct {
	sync.Mutex
	guards []io.Closer
}

// Retire keeps the ports of a closed cluster from later clusters, which a client that is still running would otherwise reach.
// Only on Linux does it also keep them from other servers that ask for a free port. A cluster can still choose one by its number.
// A port is free again when the process ends, or has retired 750 further ones.
// Each port takes an open file, so retired ports are also limited to an eighth of the process's limit on open files.
func Retire(addresses []string) {
	retired.Lock()
	defer retired.Unlock()
	for _, address := range addresses {
		if guard, _ := Guard(address); guard != nil {
			retired.guards = append(retired.guards, guard)
		}
	}
	most := min(mostRetired, OpenFileLimit()/8)
	for len(retired.guards) > most {
		_ = retired.guards[0].Close()
		retired.guards = retired.guards[1:]
	}
}
