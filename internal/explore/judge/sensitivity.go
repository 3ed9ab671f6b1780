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
	// State is set if the output has rows that later work may change. Withheld then names the input whose lack the judge has
	// noticed in a control run, or is "".
	State    bool   `json:"state,omitempty"`
	Withheld string `json:"withheld,omitempty"`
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
	noticed.State = m.hasState()
	trials := min(total, mostTrials, max(1, mostRecords/max(1, total)))
	for trial := range trials {
		i := (total - 1) - trial*(total-1)/max(1, trials-1)
		this, other := records.At(i), records.At((i+1)%total)
		noticed.Missing = noticed.Missing && n.notices(name, records.Replace(i), audit.Lost)
		noticed.Repeated = noticed.Repeated && n.notices(name, records.Replace(i, this, this), audit.Duplicated, audit.Redelivered)
		noticed.Replaced = noticed.Replaced && (total == 1 || n.notices(name, records.Replace(i, other), audit.Lost))
	}
	return noticed
}

// Confirm withholds input in control runs, one record at a time, until the judge notices that in an output with state.
// Removing a row from a copy shows little there, because a lost update removes no row.
func (n *Normal) Confirm(name string, noticed Sensitivity, controls Controls) Sensitivity {
	if !n.models[name].hasState() || !n.HasControls() {
		return noticed
	}
	inputs := n.inputs()
	last := len(inputs) - 1
	for _, i := range []int{last, 0, last / 2, last - 1} { // nothing overwrites the results of the last one
		c := controls(Change{Withheld: []Place{inputs[i].Place}})
		if c == nil {
			return noticed
		}
		if n.notices(name, c.Outputs[name], audit.Lost) {
			noticed.Missing = true
			noticed.Withheld = n.work.Place(inputs[i].item)
			return noticed
		}
	}
	noticed.Missing = noticed.Missing && n.models[name].Traced > 0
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
