package audit

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestRemedyForWrongOrder(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		producer       Producer
		remedy, config string
	}{
		{Producer{Library: "sarama", Acks: -1}, "Set enable.idempotence=true.", "sarama"},
		{Producer{Library: "kafka-go", Acks: 0}, "Set acks=all.", "kafka-go"},
		{Producer{Library: "kafka-go", Acks: -1}, oneAtATime.In(""), ""},
		{Producer{Library: "kafkajs", Acks: -1}, oneAtATime.In(""), ""},
		{Producer{Library: "kafkajs", Acks: -1, Idempotent: true}, oneAtATime.In(""), ""},
		{Producer{Acks: 1}, "Set enable.idempotence=true and acks=all.", ""},
	} {
		f := Finding{Producer: &test.producer}
		f.setRemedy(test.producer.inOrder())
		if f.Remedy != test.remedy || f.SafeConfigFor != test.config {
			t.Errorf("%+v gets %q and the config of %q, want %q and %q", test.producer, f.Remedy, f.SafeConfigFor, test.remedy, test.config)
		}
	}
}

func TestReusedSequencesInNodeNeedOneSendAtATime(t *testing.T) {
	t.Parallel()
	for _, library := range []string{"kafkajs", "platformatic"} {
		if fix := (&Producer{Library: library}).againstReusedSequences(); !strings.Contains(fix.In(library), oneAtATime.In("")) {
			t.Errorf("%s gets %q, want %q in it", library, fix.In(library), oneAtATime.In(""))
		}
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
