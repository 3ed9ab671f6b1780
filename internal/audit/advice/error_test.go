package advice

import (
	"errors"
	"fmt"
	"testing"
)

func TestAddPutsEachSentenceOnItsOwnLine(t *testing.T) {
	t.Parallel()
	cause := errors.New("no input")
	once := Add(cause, "Add --input.")
	for want, err := range map[string]error{
		"<nil>":                            Add(nil, "Add --input."),
		"no input":                         Add(cause, ""),
		"no input\n  fix     Add --input.": Add(once, "Add --input."),
		"no input\n  fix     Add --input.\n          Add --results.":    Add(once, "Add --results."),
		"run 1: no input\n  fix     Add --input.\n  fix     Add --job.": Add(fmt.Errorf("run 1: %w", once), "Add --job."),
	} {
		if got := fmt.Sprint(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if !errors.Is(once, cause) || Cause(once).Error() != "no input" {
		t.Errorf("%q has lost its cause", once)
	}
}
