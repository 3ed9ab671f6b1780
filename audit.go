package minikafka

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/minikafka/minikafka/internal/backstage"
	"github.com/minikafka/minikafka/internal/datadir"
	"github.com/minikafka/minikafka/server/audit"
	"github.com/minikafka/minikafka/server/cluster"
	"github.com/minikafka/minikafka/server/engine"
)

// RequireNoLoss fails the test at its end if acknowledged records were lost, if records were
// duplicated, if aborted ones can be read, or if a topic differs from what [Cluster.Expect] says. It logs the
// audit's notes, such as what it could not check. By default, [Cluster.Audit] only reports such findings,
// because Kafka permits them.
func RequireNoLoss() Option { return func(o *cluster.Options) { o.RequireNoLoss = true } }

// Expect tells the audit which records must arrive in a topic, in any order and any partition.
// [Cluster.Audit] then reports extra records and missing ones, including those that never reached a
// broker. It compares values, and also keys and headers if the expected record has them. Several
// calls add up.
//
// If records are missing when the cluster's test ends, the test fails. A test that calls
// [Cluster.Audit] after its last expectation decides for itself.
func (c *Cluster) Expect(topic string, records ...cluster.Record) {
	c.t.Helper()
	check(c.t, backstage.Of(c.cluster).Expect(engine.Expectation(topic, records...)))
}

// ExpectCount is like [Cluster.Expect], but only says how many records must arrive.
func (c *Cluster) ExpectCount(topic string, count int) {
	c.t.Helper()
	check(c.t, backstage.Of(c.cluster).Expect(audit.Expectation{Topic: topic, Count: int64(count)}))
}

// endTest closes the cluster of a test, and fails the test for what it has not checked itself.
func endTest(log *guarded, c engine.Cluster, requireNoLoss bool) {
	var unchecked backstage.Unchecked
	if !log.over() {
		unchecked = backstage.Of(c).Unchecked()
	}
	err := c.Close()
	log.end()
	t, r := log.TB, c.Audit()
	for _, warning := range unchecked.Warnings {
		t.Logf("%s", warning)
	}
	if requireNoLoss && len(r.Producers)+len(r.Findings) == 0 {
		t.Logf("minikafka: %s", backstage.NothingAudited)
	}
	conclude(t, r, err, requireNoLoss)
	if unchecked.Unmet != "" {
		t.Fatalf("%s%s", unchecked.Unmet, savePage(t, r))
	}
}

// conclude ends a test with the last audit of its cluster, and the error of its Close.
func conclude(t TB, r *audit.Report, err error, requireNoLoss bool) {
	broken := errors.Is(err, cluster.ErrInvariant) || errors.Is(err, datadir.ErrTemporaryDisk)
	lossy := requireNoLoss && len(r.Find(audit.Lost, audit.ReadThenLost, audit.Duplicated, audit.AbortedRead, audit.Missing, audit.Extra)) > 0
	test, _ := t.(interface{ Failed() bool })
	fails := broken || lossy || (test != nil && test.Failed())
	if fails && len(r.Findings) > 0 {
		t.Logf("%v%s", r, savePage(t, r))
	} else if requireNoLoss && len(r.Limits)+len(r.Find(audit.Unavailable)) > 0 {
		t.Logf("%v", r)
	}
	switch {
	case broken:
		t.Fatalf("%v", err)
	case lossy:
		t.Fatalf("minikafka: records were lost or duplicated, or are not as expected (RequireNoLoss): see the report above")
	case err != nil:
		t.Logf("%v", err)
	}
}

// savePage writes the report as a page to the test's artifacts, and says where.
func savePage(t TB, r *audit.Report) string {
	test, ok := t.(interface{ ArtifactDir() string })
	if !ok {
		return ""
	}
	path := filepath.Join(test.ArtifactDir(), "audit.html")
	f, err := os.Create(path)
	if errors.Is(err, os.ErrNotExist) {
		return "" // Without -artifacts, the directory has ended with the test's previous cluster.
	}
	if err == nil {
		err = errors.Join(r.WriteHTML(f), f.Close())
	}
	if err != nil {
		return "\nminikafka: the report could not be saved: " + err.Error()
	}
	return "\nThe same as a page (kept with go test -artifacts): " + path
}
