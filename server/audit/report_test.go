package audit

import (
	"strings"
	"testing"
)

func TestOnlyLeavesOutTheNotesOfOtherTopics(t *testing.T) {
	t.Parallel()
	d := newDraft()
	d.omit("pictures", needAttempts, "equal records in pictures", "they look alike")
	d.omit(anyTopic, needReplicas, "a failed disk", "it is full")
	d.expired["pictures"] = true
	d = d.clone()
	d.warn("pictures", "A key is in two partitions of pictures.")
	all := d.finish()
	r := all.Only("orders")
	if text := r.String(); strings.Contains(text, "pictures") || strings.Count(text, "a failed disk") != 2 || r.ExpiredOnArrival || len(r.Warnings) > 0 {
		t.Errorf("want only the failed disk, got the warnings %q and:\n%s", r.Warnings, text)
	}
	if r := all.Only("pictures"); r.String() != all.String() || !r.ExpiredOnArrival || len(r.Warnings) != 1 {
		t.Errorf("want all notes, got the warnings %q and:\n%s", r.Warnings, r)
	}
}
