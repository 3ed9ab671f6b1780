package auditor

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/server/audit"
)

func libraryOf(p *audit.Producer) advice.Library { return advice.Libraries[p.Library] }

// greeting is what the requests with a client id have shown of its library, and when the latest one came.
type greeting struct {
	advice.Client
	at time.Time
	// admitted is set if the client has got as far as asking for metadata or sending records.
	admitted bool
	// hasProduced is set if it has sent records.
	hasProduced bool
}

// Greeted records how a client has introduced itself.
func (l *Ledger) Greeted(clientID string, q *kmsg.ApiVersionsRequest) {
	l.update(func(l *Ledger) { l.recognise(clientID, q) })
}

// onlyLibrary returns the library of all clients, or "" if they have several. A producer that has sent no records is among them.
func (l *Ledger) onlyLibrary() (only string) {
	for _, g := range l.libraries {
		if g.at.IsZero() {
			continue // It only sends records, as the cluster's own methods do.
		}
		if g.Library == "" || (only != "" && g.Library != only) {
			return ""
		}
		only = g.Library
	}
	return only
}

// recognise learns from a request which library uses a client id.
func (l *Ledger) recognise(clientID string, q kmsg.Request) {
	l.pruneClients()
	g := l.libraries[clientID]
	g.See(clientID, q)
	if kmsg.Key(q.Key()) == kmsg.Produce {
		g.hasProduced = true
	} else {
		g.at = l.now
	}
	g.admitted = g.admitted || kmsg.Key(q.Key()) != kmsg.ApiVersions
	l.libraries[clientID] = g
}
