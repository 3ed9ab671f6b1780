package control

// audit reports what has happened to the records of all topics, or of some.
func (e *Executor) audit(req Request) (string, any, error) {
	if err := e.know(req.Args); err != nil {
		return "", nil, err
	}
	r := e.cluster.Audit()
	if len(req.Args) > 0 {
		r = r.Only(req.Args...)
	}
	return r.String(), r, nil
}
