package judge

import (
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/audit"
)

func TestUnsafeSettings(t *testing.T) {
	t.Parallel()
	for settings, want := range map[Settings]string{
		{}:                                      "",
		{Replicas: 1}:                           "replication factor 1",
		{Replicas: 2}:                           "replication factor 2",
		{Replicas: 3}:                           "",
		{MinISR: 1}:                             "min.insync.replicas=1",
		{MinISR: 2}:                             "",
		{Replicas: 3, MinISR: 2}:                "",
		{Replicas: 3, MinISR: 3}:                "min.insync.replicas=3",
		{Replicas: 4, MinISR: 3}:                "",
		{Replicas: 3, MinISR: 2, Unclean: true}: "unclean.leader.election.enable=true",
	} {
		if got := settings.Unsafe(); got != want {
			t.Errorf("%+v: got %q, want %q", settings, got, want)
		}
	}
}

func TestUnsafeTopics(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		settings Settings
		accepted string
		// why is a part of the reason, or "" if there is no finding. fix is a pattern for the whole remedy.
		why, fix string
	}{
		"safe":               {settings: Settings{Replicas: 3, MinISR: 2}},
		"not read":           {settings: Settings{Replicas: 1}},
		"accepted":           {settings: Settings{Replicas: 3, MinISR: 1}, accepted: "unsafe"},
		"one replica":        {settings: Settings{Replicas: 1, MinISR: 2}, why: "one broker has it", fix: `^[^=]*three replicas[^=]*$`},
		"two replicas":       {settings: Settings{Replicas: 2, MinISR: 2}, why: "refused", fix: `^[^=]*three replicas[^=]*$`},
		"the brokers' value": {settings: Settings{Replicas: 3, MinISR: 1}, why: "one broker has it", fix: `^Set min.insync.replicas=2 in production`},
		"the topic's value":  {settings: Settings{Replicas: 3, MinISR: 3, HasOwnMinISR: true}, why: "refused", fix: `^Set .* topic's own`},
	} {
		h := History{Sends: map[string]Sends{"orders": {Settings: c.settings}}}
		found := Judge(&h, nil, Rules{FailOn: []audit.Kind{Unsafe}, Accepted: []string{c.accepted}}).UnsafeTopics
		switch {
		case c.why == "" && len(found) == 0:
		case c.why == "" || len(found) != 1:
			t.Errorf("%s: got %+v", name, found)
		case !strings.Contains(found[0].Why, c.why) || !regexp.MustCompile(c.fix).MatchString(found[0].Fix):
			t.Errorf("%s: got %q and %q, want %q and %s", name, found[0].Why, found[0].Fix, c.why, c.fix)
		}
	}
}

func TestSuggestedExceptions(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		finding      Finding
		command      bool
		accept, skip bool
	}{
		"may be intended": {finding: Finding{Kind: audit.Duplicated, Fails: true}, accept: true},
		"never intended":  {finding: Finding{Kind: audit.Lost, Fails: true}},
		"does not fail":   {finding: Finding{Kind: audit.Duplicated}},
		"of a command":    {finding: Finding{Kind: audit.Duplicated, Fails: true}, command: true},
		"dead leader":     {finding: Finding{Kind: Undelivered, Fails: true, Causes: []Cause{DeadLeader}}, accept: true, skip: true},
	} {
		j := judge{History: &History{}, rules: Rules{Test: !c.command}}
		fix := strings.ToLower(j.suggestAccept(c.finding).Fix)
		if strings.Contains(fix, "accept") != c.accept || strings.Contains(fix, "skip") != c.skip {
			t.Errorf("%s: got %q, want Accept: %v, and Skip: %v", name, fix, c.accept, c.skip)
		}
	}
}

func TestSmallClusterIsToldToGrow(t *testing.T) {
	t.Parallel()
	for site, option := range map[string]string{"a_test.go:1": "minikafka.Brokers(3)", "test_a.py:1": "--brokers=3"} {
		for brokers, want := range map[int]bool{1: true, 2: true, 3: false} {
			j := judge{History: &History{Audit: audit.Report{Brokers: make([]int32, brokers)}}, rules: Rules{Site: site}}
			if fix := j.makeSafe(Settings{Replicas: 1, MinISR: 2}).In(""); strings.Contains(fix, option) != want {
				t.Errorf("%d brokers: got %q, want %s in it: %v", brokers, fix, option, want)
			}
		}
	}
}
