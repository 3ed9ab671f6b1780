package proxy

import (
	"context"
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/release"
	"github.com/minikafka/minikafka/internal/testkit/proxied"
)

var releases = flag.String("releases", "", "the `versions` of Apache Kafka to run, with commas; those before 4.0 run with ZooKeeper")

func TestReleases(t *testing.T) {
	if *releases == "" {
		t.Skip("name releases of Apache Kafka with -releases")
	}
	reference.Require(t)
	for version := range strings.SplitSeq(*releases, ",") {
		t.Run(version, func(t *testing.T) {
			minor := version[:strings.LastIndex(version, ".")]
			start := withKRaft
			if release.Before(minor, "4.0") {
				start = withZooKeeper
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
			defer cancel()
			w := proxied.New(t, start(ctx, t, version))
			w.Check(minor)
			w.CheckWithoutConfigs()
		})
	}
}

func withKRaft(ctx context.Context, t *testing.T, version string) []string {
	t.Helper()
	if version != reference.Version {
		t.Fatalf("of the releases without ZooKeeper, choose %s", reference.Version)
	}
	c, err := reference.Start(ctx, reference.Config{Properties: proxied.Configs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return slices.Collect(maps.Values(c.Addrs()))
}
