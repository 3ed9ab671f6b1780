package security_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/protocol/security"
)

// TestNothingIsServedBefore sends every request before the authentication, and in the middle of it.
func TestNothingIsServedBefore(t *testing.T) {
	t.Parallel()
	plain := security.Plain(func(string) (string, bool) { return "secret", true })
	sasl := &security.SASL{Mechanisms: map[string]func() security.Mechanism{"PLAIN": func() security.Mechanism { return plain }}}
	hello := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}
	for key := range int16(kmsg.MaxKey + 1) {
		for _, begun := range []bool{false, true} {
			q := kmsg.RequestForKey(key)
			if q == nil || key == int16(kmsg.ApiVersions) && !begun {
				continue
			}
			s := security.NewSession(sasl)
			if begun {
				if _, err := s.Answer(hello); err != nil {
					t.Fatal(err)
				}
			}
			if resp, err := s.Answer(q); resp == nil && err == nil || !s.Pending() {
				t.Errorf("%s is served; SASL has begun: %v", kmsg.NameForKey(key), begun)
			}
		}
	}
}
