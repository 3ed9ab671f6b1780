package promises

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"testing"
)

var books = flag.Bool("books", false, "compare the audit with the clients' books, with each of the bugs that this must find")

// auditBugs make the audit wrong about single records.
var auditBugs = []bug{
	{
		"call abandoned records lost", "internal/audit/auditor/judge_fate.go",
		"	t.find(audit.Abandoned, m, o, cause, fix)\n",
		"	if BUG {\n		t.find(audit.Lost, m, o, cause, nil)\n		return\n	}\n	t.find(audit.Abandoned, m, o, cause, fix)\n",
	},
	{
		"find nothing abandoned", "internal/audit/auditor/judge_fate.go",
		"func (t *trace) abandoned(m *message) {\n",
		"func (t *trace) abandoned(m *message) {\n	if BUG {\n		return\n	}\n",
	},
	{
		"find nothing unknown-stored", "internal/audit/auditor/judge_fate.go",
		"!slices.ContainsFunc(copies, confirmed):",
		"!slices.ContainsFunc(copies, confirmed) && !BUG:",
	},
	{
		"find nothing duplicated", "internal/audit/auditor/judge_fate.go",
		"	if len(copies) > 1 {\n",
		"	if len(copies) > 1 && !BUG {\n",
	},
	{
		"miss refusals with acks=0", "internal/audit/auditor/judge_fate.go",
		"	case o.producer.Acks == 0:\n",
		"	case o.producer.Acks == 0 && !BUG:\n",
	},
	{
		"find nothing reordered", "internal/audit/auditor/judge_order.go",
		"		if t.sentBefore(e, ahead) {",
		"		if !BUG && t.sentBefore(e, ahead) {",
	},
}

// complaints are what TestBooks must say about each bug.
var complaints = map[string]string{
	"call abandoned records lost": `lost: the audit has missed \[\], and invented \[\d+`,
	"find nothing abandoned":      `abandoned: the audit has missed \[\d+`,
	"find nothing unknown-stored": `unknown-stored: the audit has missed \[\d+`,
	"find nothing duplicated":     `duplicated: the audit has missed \[\d+`,
	"miss refusals with acks=0":   `lost: the audit has missed \[\d+`,
	"find nothing reordered":      `reordered: the audit has missed \[\d+`,
}

// TestBooks of integration/audit finds each bug within 50 seeds.
func TestBooksFindAuditBugs(t *testing.T) {
	t.Parallel()
	if !*books {
		// The bugs must still fit the source, and compile.
		build := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay(t, auditBugs), "github.com/minikafka/minikafka/internal/audit/auditor")
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("the audit does not compile with the bugs: %v\n%s", err, out)
		}
		t.Skip("takes a few minutes: run make find-planted-bugs")
	}
	program := compile(t, auditBugs, "../audit")
	for _, b := range auditBugs {
		t.Run(b.name, func(t *testing.T) {
			complaint := regexp.MustCompile(complaints[b.name])
			for seed := 1; seed <= 50; seed++ {
				cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestBooks$", "-test.parallel=4")
				cmd.Dir = "../audit"
				cmd.Env = append(os.Environ(), "MINIKAFKA_BUG="+b.name, fmt.Sprint("MINIKAFKA_SEED=", seed))
				out, err := cmd.CombinedOutput()
				if said := complaint.Find(out); len(said) > 0 {
					t.Logf("MINIKAFKA_SEED=%d: %s", seed, said)
					return
				}
				if err != nil {
					t.Logf("seed %d has failed for another reason (%v):\n%s", seed, err, out)
				}
			}
			t.Error("no seed has failed")
		})
	}
}
