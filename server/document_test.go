package server

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/release"
)

// keysOfKafka are the requests that brokers of Apache Kafka 4.4.0 offer, from
// the first to the last of each run.
func keysOfKafka() [][2]kmsg.Key {
	return [][2]kmsg.Key{{0, 3}, {8, 51}, {55, 55}, {57, 57}, {60, 61}, {64, 66}, {68, 69}, {74, 81}, {83, 94}}
}

// TestMissingRequests compares the list of missing requests with the table of APIs.
func TestMissingRequests(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../docs/reference/REQUESTS.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, found := strings.Cut(string(text), "\n## Missing\n")
	if !found {
		t.Fatal("docs/reference/REQUESTS.md does not say what is missing")
	}
	for _, run := range keysOfKafka() {
		for key := run[0]; key <= run[1]; key++ {
			named := regexp.MustCompile(`\b` + key.Name() + `\b`).MatchString(list)
			if served := slices.Contains(Keys(), key); served == named {
				t.Errorf("%s: served: %v, listed as missing: %v", key.Name(), served, named)
			}
		}
	}
}

// The table of releases must not hide a request or a feature of the latest one.
func TestLatestReleaseHasEverything(t *testing.T) {
	t.Parallel()
	latest, _ := release.Find(release.Latest)
	for _, a := range apis(nil) {
		if got := latest.Newest(a.Key); got != a.Max {
			t.Errorf("%s is served up to v%d, but internal/base/release/changes.go says %d", a.Key.Name(), a.Max, got)
		}
	}
	for name, levels := range election.SupportedFeatures {
		if got := latest.Features[name]; got != (release.Feature{Min: levels.Min, Max: levels.Max, Default: levels.Max}) {
			t.Errorf("%s has the levels %v, but internal/base/release/changes.go says %v", name, levels, got)
		}
	}
}
