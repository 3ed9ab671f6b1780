package control

import "github.com/minikafka/minikafka/server/audit"

// auditResult is a report with its text, so that a program needs only one audit for both.
type auditResult struct {
	*audit.Report
	Story string `json:"story"`
}

// audit reports what has happened to the records of all topics, or of some.
func (e *Executor) audit(req Request) (string, any, error) {
	if err := e.know(req.Args); err != nil {
		return "", nil, err
	}
	r := e.cluster.Audit()
	if len(req.Args) > 0 {
		r = r.Only(req.Args...)
	}
	story := r.String()
	return story, auditResult{r, story}, nil
}
