package rows

import (
	"fmt"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/internal/explore/match"
)

func TestWhichInputHasWrittenARow(t *testing.T) {
	t.Parallel()
	split := func(text string) match.Records { return lines(strings.Split(text, ",")...) }
	const updates = "j-1 new,j-1 done"
	// first and second are the rows of two runs. column is the one that is named, and writers whether input explains it.
	for name, c := range map[string]struct {
		input, first, second, column string
		writers                      bool
	}{
		"each version is from one record":  {updates, "j-1|done", "j-1|new", "column 2", true},
		"one is also in another column":    {updates, "j-1|done|new", "j-1|new|new", "column 2", true},
		"the other one is":                 {updates, "j-1|new|new", "j-1|done|new", "column 2", true},
		"the first is not from the input":  {updates, "j-1|failed", "j-1|new", "column 2", false},
		"one record has both":              {"j-1 from new to done", "j-1|done", "j-1|new", "column 2", false},
		"short words may match by chance":  {"j-1 4,j-1 7", "j-1|4", "j-1|7", "column 2", false},
		"a word of all rows names none":    {"job j-1 done,job j-2 new", "job|j-1|done,job|j-2|old", "job|j-1|new,job|j-2|old", "column 3", false},
		"nor does it name the last row":    {"job j-1 done,job j-2 new", "job|j-2|old,job|j-1|done", "job|j-2|old,job|j-1|new", "column 3", false},
		"the first random column is named": {updates, "j-1|x1|y1", "j-1|x2|y2", "column 2", false},
	} {
		runs := []match.Records{split(c.first)}
		work := match.NewWork(match.Source{Topic: "in", Records: split(c.input)})
		v := Learn(match.Learn(work, runs, match.Lines, false), runs).Variation(split(c.second))
		if v.Column != c.column || (len(v.Writers) > 0) != c.writers {
			t.Errorf("%s: got %+v", name, v)
		}
	}
}

func TestWritersAreFoundAfterManyEqualRows(t *testing.T) {
	t.Parallel()
	var equal []string
	for i := range 30 {
		equal = append(equal, fmt.Sprintf("k-%d|old", i))
	}
	runs := []match.Records{lines(append(equal, "job|done")...), lines(append(equal, "job|new")...)}
	work := match.NewWork(match.Source{Topic: "in", Records: lines("job new", "job done")})
	if v := Learn(match.Learn(work, runs, match.Lines, false), runs).Variation(runs[1]); len(v.Writers) == 0 {
		t.Errorf("got %+v", v)
	}
}
