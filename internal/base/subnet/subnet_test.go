package subnet_test

import (
	"net/netip"
	"testing"

	"github.com/minikafka/minikafka/internal/base/subnet"
)

// The conformance table compares other spellings with Apache Kafka.
func FuzzUsualSpellings(f *testing.F) {
	for _, text := range []string{"10.1.2.3/0", "255.255.255.255/32", "fd00::/128", "::127.0.0.1/96", "[/1", "[]/1"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got := subnet.Parse(text)
		want, err := netip.ParsePrefix(text)
		if err == nil && !want.Addr().Is4In6() && got != want {
			t.Errorf("%q is read as %v, want %v", text, got, want)
		}
	})
}
