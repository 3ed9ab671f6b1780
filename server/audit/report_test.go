package audit

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestOnlyKeepsTheEventsOfBrokers(t *testing.T) {
	t.Parallel()
	r := &Report{Timeline: []Event{{Kind: NodeDown}, {Topic: "orders"}, {Topic: "pictures"}, {Kind: Fault, Topic: "pictures"}}}
	if got := r.Only("orders").Timeline; !slices.Equal(got, r.Timeline[:2]) {
		t.Errorf("got %+v, want all events but those of pictures", got)
	}
}

func TestReportFromJSONHasTheConfigOnce(t *testing.T) {
	t.Parallel()
	const findings = `{"findings": [
		{"kind": "lost", "count": 1, "safe_config_for": "sarama"},
		{"kind": "duplicated", "count": 1, "safe_config_for": "sarama"},
		{"kind": "reordered", "count": 1, "producer": {"library": "kafkajs"}}]}`
	var r Report
	if err := json.Unmarshal([]byte(findings), &r); err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := r.WriteHTML(&page); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{r.String(), page.String()} {
		if strings.Count(text, "A safe config for") != 1 || !strings.Contains(text, "\n  config.Producer.Idempotent = true\n") {
			t.Errorf("want only sarama's config, once, got:\n%s", text)
		}
	}
}

// No encoder may show the basis, nor fail on its maps, whose keys are structs.
func TestEncodersSkipEmbeddedFields(t *testing.T) {
	t.Parallel()
	for _, owner := range []reflect.Type{reflect.TypeFor[Report](), reflect.TypeFor[Finding]()} {
		for _, f := range reflect.VisibleFields(owner) {
			isInner := f.Anonymous || f.Name == "Basis"
			if isInner && f.Tag != `json:"-" yaml:"-"` {
				t.Errorf("%v has %s with the tag %q", owner, f.Name, f.Tag)
			}
		}
	}
}
