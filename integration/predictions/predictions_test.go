package predictions

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/integration/reference"
	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/internal/base/notify"
)

var (
	compare = flag.Bool("compare", false, "compare the verdicts of strict tests with Apache Kafka, which needs an idle machine")
	chosen  = flag.String("producer", "", "the name of the producer for TestStrict")
)

// TestPredictions fails if Apache Kafka harms more than one in ten of the producers that pass a strict test, or if one
// of them loses a record.
func TestPredictions(t *testing.T) {
	if !*compare {
		t.Skip("this long test needs the flag -compare")
	}
	reference.Require(t)
	slots := make(chan struct{}, 6)
	verdicts := lists.Parallel(producers, func(p producer) string {
		slots <- struct{}{}
		defer func() { <-slots }()
		return verdictOf(t, p)
	})
	counts := countsOnKafka(t)

	// The keys say whether a producer has passed.
	total, harmed := map[bool]int{}, map[bool]int{}
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "producer\tstrict test\tsent to Kafka\tundelivered\tlost\tduplicated\treordered\tlongest send")
	for i, p := range producers {
		c := counts[i]
		_, _ = fmt.Fprintf(table, "%v\t%s\t%d\t%d\t%d\t%d\t%d\t%v\n",
			p, verdicts[i], c.sent, c.undelivered, c.lost, c.duplicated, c.reordered, c.longestSend.Round(100*time.Millisecond))
		total[verdicts[i] == passed]++
		if c.undelivered+c.lost+c.reordered > 0 || (c.duplicated > 0 && !p.acceptsDuplicates()) {
			harmed[verdicts[i] == passed]++
		}
		if c.lost > 0 && verdicts[i] == passed {
			t.Errorf("%v has passed, but has lost records on Kafka", p)
		}
	}
	must(t, table.Flush())
	t.Logf("Kafka has harmed %d of the %d producers that pass, and %d of the %d that fail.", harmed[true], total[true], harmed[false], total[false])
	switch {
	case total[true] == 0 || harmed[false] == 0:
		t.Error("the comparison shows nothing unless some producers pass, and Kafka harms some of the others")
	case 10*harmed[true] > total[true]:
		t.Error("that is more than one in ten of those that pass")
	}
}

const passed = "passed"

var finding = regexp.MustCompile(`\b(Lost|Duplicated|Undelivered|Reordered|Hung):`)

// verdictOf runs TestStrict in a process of its own, and returns passed or the kinds of its findings.
func verdictOf(t *testing.T, p producer) string {
	out, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestStrict$", "-test.timeout=15m", "-producer="+p.String()).CombinedOutput()
	if err == nil {
		return passed
	}
	kinds := lists.Map(finding.FindAllSubmatch(out, -1), func(m [][]byte) string { return strings.ToLower(string(m[1])) })
	if len(kinds) == 0 {
		t.Errorf("%v has failed without a finding: %v\n%s", p, err, out)
	}
	slices.Sort(kinds)
	return strings.Join(slices.Compact(kinds), ", ")
}

// TestStrict is the test that the author of a producer would write.
func TestStrict(t *testing.T) {
	if *chosen == "" {
		t.Skip("this test needs the flag -producer")
	}
	i := slices.IndexFunc(producers, func(p producer) bool { return p.String() == *chosen })
	if i < 0 {
		t.Fatalf("unknown producer %q: choose one of %q", *chosen, producers)
	}
	x := minikafka.ExploreOptions{Strict: true, Parallel: 32}
	if producers[i].acceptsDuplicates() {
		x.Accept = []string{"duplicated"}
	}
	minikafka.Explore(t, func(t *testing.T, c *minikafka.Cluster) {
		send := producers[i].connect(t, c.Addrs(), "orders")
		for _, o := range sendAsTheGuideSays(t.Context(), producers[i].traffic, send) {
			c.Sent("orders", o.id, o.result())
		}
	}, minikafka.Topic("orders", producers[i].partitions()), minikafka.Config("min.insync.replicas", "2"), minikafka.Exploring(x))
}

// sendAsTheGuideSays follows the table "What to send" of docs/STRICT.md.
func sendAsTheGuideSays(ctx context.Context, kind traffic, send sender) (all []*order) {
	call := func(keys ...string) {
		for _, key := range keys {
			all = append(all, &order{key: key, id: fmt.Sprintf("order-%03d", len(all)+1)})
		}
		send(ctx, all[len(all)-len(keys):]...)
	}
	switch kind {
	case single:
		for range 3 {
			call(firstKey)
		}
	case async:
		for _, pause := range []time.Duration{2 * time.Second, 100 * time.Millisecond, 100 * time.Millisecond, 0} {
			call(firstKey)
			_ = notify.Sleep(ctx, pause)
		}
	case batches:
		call(firstKey, secondKey)
		call(firstKey, secondKey, firstKey, secondKey)
	}
	return all
}
