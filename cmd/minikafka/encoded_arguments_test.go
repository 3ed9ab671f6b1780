package main

import (
	"strings"
	"testing"
)

func TestEncodedArguments(t *testing.T) {
	t.Parallel()
	_, env := clusterControl(t)
	for _, step := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{encodedArguments, "produce", "orders", "B%C3%BCcher+%2B+10%25"}, 0, "one record written"},
		{[]string{"produce", "orders", "a+b%25"}, 0, "one record written"},
		{[]string{"records", "orders"}, 0, "Bücher + 10%\na+b%25\n"},
		{[]string{encodedArguments, "records", "%zz"}, exitUsage, "invalid URL escape"},
	} {
		code, stdout, stderr := command(t, env, step.args...)
		if code != step.code || !strings.Contains(stdout+stderr, step.says) {
			t.Errorf("%q: exit code %d and %q, want %d and %q", step.args, code, stdout+stderr, step.code, step.says)
		}
	}
}
