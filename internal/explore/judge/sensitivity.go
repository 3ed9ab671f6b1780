package judge

import (
	"maps"

	"github.com/minikafka/minikafka/internal/explore/match"
	"github.com/minikafka/minikafka/server/audit"
)

// Sensitivity says which changes of an output the judge would notice.
type Sensitivity struct {
	// Missing and Repeated are about one record. Replaced is a missing record while another one is repeated.
	Missing  bool `json:"missing"`
	Repeated bool `json:"repeated"`
	Replaced bool `json:"replaced"`
	// OnlyMarked is set if the output also has records without markers, whose number varies. They are not judged.
	OnlyMarked bool `json:"only_marked,omitempty"`
	// Marker is an example, if there are markers.
	Marker string `json:"marker,omitempty"`
}

// CheckSensitivity changes records of an output in the first run without faults, one at a time, and judges each result.
// A change counts as noticed if it always ends in a finding or a doubt.
func (n *Normal) CheckSensitivity(name string) Sensitivity {
	const mostRecords, mostTrials = 200_000, 12
	m := n.models[name]
	records := m.Records
	onlyMarked := m.Varies && m.Traced > 0 && m.Untraced() == 0
	if onlyMarked {
		records = m.Marked()
	}
	total := records.Len()
	noticed := Sensitivity{Missing: total > 0, Repeated: total > 0, Replaced: total > 0, OnlyMarked: onlyMarked, Marker: m.Example()}
	trials := min(total, mostTrials, max(1, mostRecords/max(1, total)))
	for trial := range trials {
		i := (total - 1) - trial*(total-1)/max(1, trials-1)
		this, other := records.At(i), records.At((i+1)%total)
		noticed.Missing = noticed.Missing && n.notices(name, records.Replace(i), audit.Lost)
		noticed.Repeated = noticed.Repeated && n.notices(name, records.Replace(i, this, this), audit.Duplicated, audit.Redelivered)
		noticed.Replaced = noticed.Replaced && (total == 1 || n.notices(name, records.Replace(i, other), audit.Lost))
		if m.sort == Table && m.Untraced() > 0 { // lost work leaves the key, and changes only its value
			this.Value = "\x00"
			noticed.Missing = noticed.Missing && n.notices(name, records.Replace(i, this), audit.Lost)
		}
	}
	return noticed
}

// notices judges the first run with other records in one output.
func (n *Normal) notices(output string, records match.Records, failOn ...audit.Kind) bool {
	h := n.History
	h.Accident = Accident{Happened: true}
	h.Audit = audit.Report{}
	h.Outputs = maps.Clone(h.Outputs)
	h.Outputs[output] = Output{Records: records}
	h.Calls = nil
	for _, c := range n.Calls { // the first call is repeated until the service is ready
		h.Calls = append(h.Calls, Call{Text: c.Text, Attempts: 1, Accepted: true})
	}
	v := Judge(&h, n, Rules{FailOn: failOn})
	return v.Fails() || len(v.Doubts) > 0
}
