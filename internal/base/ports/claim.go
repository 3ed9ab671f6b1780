package ports

import (
	"io"
	"math/rand/v2"
	"net"
	"strconv"

	"github.com/minikafka/minikafka/internal/base/socket"
)

// These ports are below those that macOS and Windows give to connections, and to programs that ask for a free one.
const (
	FirstClaimed = 12400
	Claimable    = 3000
)

// Claim keeps a port from other clusters, also those of other processes: it holds the UDP port with the same
// number. For port 0 it tries one at random. If another has the port, guard is nil.
func Claim(address string) (guard io.Closer, bound string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, ""
	}
	isPicked := port == "0"
	if isPicked {
		port = strconv.Itoa(FirstClaimed + rand.IntN(Claimable))
	}
	claim, err := net.ListenPacket("udp4", net.JoinHostPort("127.0.0.1", port))
	if err != nil {
		return nil, ""
	}
	bound = net.JoinHostPort(host, port)
	if isPicked && socket.Vacant(bound) != nil {
		_ = claim.Close()
		return nil, ""
	}
	return claim, bound
}
