package rules

import (
	"regexp"
	"testing"

	"github.com/minikafka/minikafka"
)

// breaches break one rule each. docs/STRICT.md lists the rules.
var breaches = map[string]struct {
	shop shop
	// kind is that of all findings, and fix is a pattern for the advice of one.
	kind, fix string
}{
	"none":                {},
	"acks=all":            {shop{Settings: settings{AcksOne: true}}, "lost", "AllISRAcks|WaitForAll|RequireAll"},
	"idempotence":         {shop{Settings: settings{NoIdempotence: true}}, "duplicated", `[Ii]dempoten.*Accept: \[\]string{"duplicated"}`},
	"retries":             {shop{Settings: settings{NoRetries: true}}, "undelivered", "Retry for longer than 10 s"},
	"timeout":             {shop{Settings: settings{ShortTimeout: true}}, "undelivered", `your timeouts.*Accept: .*"undelivered"}`},
	"checked errors":      {shop{IgnoresErrors: true}, "lost", `return its error.*Skip: \[\]string{"write-refused"}`},
	"flush":               {shop{Settings: settings{Lingers: true}, NeverCloses: true}, "lost", "Flush|Close"},
	"order":               {shop{Requeues: true}, "reordered", `Hold back later records.*Accept: .*"reordered"}`},
	"three replicas":      {shop{Replicas: 2}, "unsafe", "three replicas, in production"},
	"min.insync.replicas": {shop{MinISR: "1"}, "unsafe", "min.insync.replicas=2 in production"},
	"clean elections":     {shop{Unclean: "true"}, "lost", "unclean.leader.election.enable=false"},
}

func TestEachRuleIsEnforced(t *testing.T) {
	t.Parallel()
	for library := range libraries {
		for rule, b := range breaches {
			t.Run(library+"/"+rule, func(t *testing.T) {
				t.Parallel()
				s := b.shop
				s.Library = library
				s.Options = minikafka.ExploreOptions{Strict: true, VirtualTime: true}
				if cannotBeIdempotent := library == "kafka-go" || s.Settings.AcksOne; cannotBeIdempotent && !s.Settings.NoIdempotence {
					s.Options.Accept = []string{"duplicated"}
				}
				out, kinds := s.explore(t, wholeTest)
				if kinds != b.kind || (b.fix != "" && !regexp.MustCompile(`(?s)  fix  .*(`+b.fix+")").MatchString(out)) {
					t.Errorf("got the kinds %q, want %q with the fix %q:\n%s", kinds, b.kind, b.fix, out)
				}
			})
		}
	}
}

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
			if out, kinds := s.explore(t, run); kinds != "hung" || !regexp.MustCompile(`(?s)fix .*the addresses of all brokers`).MatchString(out) {
				t.Errorf("want a hang at the dead leader:\n%s", out)
			}
		})
	}
}
