package serverconfig

import (
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/cluster"
)

// firstAddress is the address of a listener's first broker, from which those of the others follow.
type firstAddress struct {
	list *[]string // that has it
	host string
	port int
}

// SpreadPorts gives each broker its own addresses if "the next ports" of one listener would be those of another. It
// returns what the user should know.
func SpreadPorts(o *cluster.Options) (notes []string) {
	var listen, advertise []firstAddress
	for i := range o.Listeners {
		listen = appendFirst(listen, &o.Listeners[i].Listen)
		advertise = appendFirst(advertise, &o.Listeners[i].Advertise)
	}
	step := 1
	for overlap(listen, step, o.Brokers) || overlap(advertise, step, o.Brokers) {
		step++
	}
	if step == 1 {
		return nil
	}
	for _, a := range slices.Concat(listen, advertise) {
		*a.list = nil
		for i := range o.Brokers {
			*a.list = append(*a.list, net.JoinHostPort(a.host, strconv.Itoa(a.port+i*step)))
		}
	}
	all := lists.Map(o.Listeners, func(l cluster.Listener) string { return l.Name + " on " + strings.Join(l.Listen, ",") })
	return []string{fmt.Sprintf("the listeners' ports are close together, so those of the brokers are %d apart: %s", step, strings.Join(all, "; "))}
}

// appendFirst leaves out lists with an address for each broker, free ports, and what the cluster refuses.
func appendFirst(all []firstAddress, list *[]string) []firstAddress {
	if len(*list) != 1 {
		return all
	}
	host, text, _ := net.SplitHostPort((*list)[0])
	if port, _ := strconv.Atoi(text); port > 0 && port <= math.MaxUint16 {
		all = append(all, firstAddress{list, host, port})
	}
	return all
}

// overlap reports whether a later broker would get the first address of another listener.
func overlap(all []firstAddress, step, brokers int) bool {
	for _, a := range all {
		for _, b := range all {
			if distance := b.port - a.port; distance > 0 && distance%step == 0 && distance/step < brokers && sharePorts(a.host, b.host) {
				return true
			}
		}
	}
	return false
}

func sharePorts(a, b string) bool {
	loopback := func(host string) bool { return host == "localhost" || host == "127.0.0.1" }
	return a == b || isWildcard(a) || isWildcard(b) || loopback(a) && loopback(b)
}

func isWildcard(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
