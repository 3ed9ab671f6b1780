package rules

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka"
)

// TestAllWaysAgree explores producers that send their records only when they are closed.
func TestAllWaysAgree(t *testing.T) {
	t.Parallel()
	for careless, want := range map[bool]string{false: "", true: "duplicated lost"} {
		for _, inCleanup := range []bool{false, true} {
			for _, timestamp := range []time.Time{{}, time.Now()} {
				s := shop{Library: "franz-go", Settings: settings{AcksOne: careless, Lingers: true, Timestamp: timestamp}, ClosesInCleanup: inCleanup}
				for way, options := range map[string]minikafka.ExploreOptions{"serial": {}, "parallel": {Parallel: 32}, "virtual": {VirtualTime: true}} {
					t.Run(fmt.Sprintf("careless=%v,cleanup=%v,timestamps=%v,%s", careless, inCleanup, !timestamp.IsZero(), way), func(t *testing.T) {
						t.Parallel()
						options.Outage = 100 * time.Millisecond
						checkWay(t, s, options, want)
					})
				}
			}
		}
	}
}

func checkWay(t *testing.T, s shop, options minikafka.ExploreOptions, want string) {
	s.Options = options
	out, kinds := s.explore(t, wholeTest)
	if kinds != want {
		t.Fatalf("got the kinds %q, want %q:\n%s", kinds, want, out)
	}
	if want == "" {
		if out, kinds = s.explore(t, "^TestShop/crash-before-replication@orders/0_1$", "-test.v"); kinds != "" || !strings.Contains(out, "1 was fine") {
			t.Errorf("want one run that is fine:\n%s", out)
		}
		return
	}
	for _, title := range []string{": Lost: ", ": Duplicated: "} {
		replay := regexp.MustCompile(`(?s)` + title + `.*?go test -run '(.*?)'`).FindStringSubmatch(out)[1]
		again, _ := s.explore(t, replay)
		if strings.Count(again, title) != 1 || !strings.Contains(again, "1 run with an accident") {
			t.Errorf("want %q once in the replay %s:\n%s", title, replay, again)
		}
	}
}
