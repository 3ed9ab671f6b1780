// Package subnet reads the subnets in the hosts of ACLs (KIP-1276).
package subnet

import (
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

var ipv4 = regexp.MustCompile(`^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})/\d{1,2}$`)

// Parse reads a subnet such as 10.0.0.0/8 or fd00::/8. If Kafka refuses the text, the result is not valid, and contains no
// address. Unlike [netip.ParsePrefix], Kafka accepts leading zeros, brackets and zones, and refuses IPv4 that is mapped to IPv6.
func Parse(text string) netip.Prefix {
	host, length, _ := strings.Cut(text, "/")
	bits, err := strconv.Atoi(length)
	if err != nil {
		return netip.Prefix{}
	}
	if match := ipv4.FindStringSubmatch(text); match != nil {
		return netip.PrefixFrom(parseIPv4(match[1:]), bits)
	}
	return netip.PrefixFrom(parseIPv6(host), bits)
}

func parseIPv4(numbers []string) netip.Addr {
	var address [4]byte
	for i, number := range numbers {
		n, err := strconv.ParseUint(number, 10, 8)
		if err != nil {
			return netip.Addr{}
		}
		address[i] = byte(n)
	}
	return netip.AddrFrom4(address)
}

func parseIPv6(host string) netip.Addr {
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		host = host[1 : len(host)-1]
	}
	address, err := netip.ParseAddr(host)
	if err != nil || address.Unmap().Is4() {
		return netip.Addr{}
	}
	return address
}
