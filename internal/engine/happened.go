package engine

import (
	"fmt"
	"strings"
)

// accidentsShown is how many accidents a failed test names.
const accidentsShown = 5

// happenedSoFar returns the name and the story of each accident that has begun. The caller must not change the slice.
func (s *Stage) happenedSoFar() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.happened
}

// DescribeAccidents names the latest accidents that have begun during a test that has failed. Without a finding, nothing else
// would mention them. It returns "" if there are none.
func (t *Test) DescribeAccidents() string {
	unlock := t.lock()
	ofEarlierTests := t.past.accidents
	unlock()
	own := t.stage.happenedSoFar()[ofEarlierTests:]
	var lines []string
	if len(own) > accidentsShown {
		lines = append(lines, fmt.Sprintf("These are the last %d of %d accidents.", accidentsShown, len(own)))
		own = own[len(own)-accidentsShown:]
	}
	for _, accident := range own {
		lines = append(lines, "The test had the accident "+accident+".")
	}
	return strings.Join(lines, "\n")
}

// WithCircumstances adds [Test.DescribeAccidents] and [Stage.LaggingGroups] to the text of a failure.
func (t *Test) WithCircumstances(failure string) string {
	return strings.TrimSpace(failure + "\n\n" + strings.TrimSpace(t.DescribeAccidents()+"\n"+t.describeGroups()))
}
