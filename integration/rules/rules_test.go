package rules

import (
	"regexp"
	"testing"

	"github.com/minikafka/minikafka"
)

// With only one address, kafka-go has no other broker to ask for the next leader.
func TestClientMustLeaveADeadLeader(t *testing.T) {
	t.Parallel()
	for name, s := range map[string]shop{
		"in the test":  {Settings: settings{OneAddress: true}},
		"in a cleanup": {Settings: settings{OneAddress: true, Lingers: true}, ClosesInCleanup: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const run = "TestShop/crash-before-write"
			s.Library = "kafka-go"
			s.Options = minikafka.ExploreOptions{VirtualTime: true}
			if out, kinds := s.explore(t, run); kinds != "" {
				t.Errorf("without Strict, the leader returns, so the test must pass:\n%s", out)
			}
			s.Options.Strict = true
			s.Options.Accept = []string{"duplicated"} // kafka-go has no idempotence, and that finding would hide the hang.
			for _, run := range []string{run, "TestShop/unnoticed-crash"} {
				if out, kinds := s.explore(t, run); kinds != "hung" || !regexp.MustCompile(`(?s)fix .*the addresses of all brokers`).MatchString(out) {
					t.Errorf("want a hang at the dead leader:\n%s", out)
				}
			}
		})
	}
}
