package auditor

import (
	"maps"
	"time"

	"github.com/minikafka/minikafka/internal/audit/reads"
)

// connection is a connection of a client to a broker.
type connection struct {
	broker   int32
	clientID string
	client   *client   // nil until it has sent records
	began    time.Time // when its first records arrived
	number   int64     // orders connections by their first attempts
	// replaces is an older connection that its producer has left without a response, or nil.
	replaces *connection
	// timestamps has that of its latest record for each partition.
	timestamps map[*partitionLedger]int64
	// lastHeld is when a fault last held up one of its requests.
	lastHeld time.Time
	// setback is the latest one, or nil.
	setback *setback
	// failed has the first batch of each partition that has failed and has not been resent.
	failed  map[*partitionLedger]*failure
	readers map[*partitionLedger]*reads.Reader
}

type connectionKey struct {
	broker  int32
	address string
}

// connection returns the connection of an exchange.
func (l *Ledger) connection(x *Exchange) *connection {
	key := connectionKey{x.Broker, x.Address}
	if l.conns[key] == nil {
		l.conns[key] = &connection{
			broker: x.Broker, clientID: x.ClientID,
			failed: map[*partitionLedger]*failure{}, readers: map[*partitionLedger]*reads.Reader{}, timestamps: map[*partitionLedger]int64{},
		}
	}
	return l.conns[key]
}

// connected returns the client ids that have a connection, or have just made one.
func (l *Ledger) connected() map[string]bool {
	ids := map[string]bool{}
	for _, c := range l.conns {
		ids[c.clientID] = true
	}
	for id, g := range l.libraries {
		if time.Since(g.at) < watchedFor {
			ids[id] = true
		}
	}
	return ids
}

// pruneClients forgets the client ids that have neither a connection nor attempts in the journal, if there are too many.
func (l *Ledger) pruneClients() {
	if max(len(l.clients), len(l.libraries)) < l.clientsInUse+l.bounds.producers {
		return
	}
	inUse := l.connected()
	for _, a := range l.journal.attempts {
		inUse[a.producer.ClientID] = true
	}
	l.clientsInUse = len(inUse)
	maps.DeleteFunc(l.clients, func(id string, _ *client) bool { return !inUse[id] })
	maps.DeleteFunc(l.libraries, func(id string, _ greeting) bool { return !inUse[id] })
}

// Closed records the end of a connection. It is orderly if the client has closed it, and had read all responses.
func (l *Ledger) Closed(broker int32, address string, orderly bool) {
	l.update(func(l *Ledger) {
		key := connectionKey{broker, address}
		c := l.conns[key]
		if c == nil {
			return
		}
		switch {
		case c.client == nil: // It has sent no records.
		case orderly:
			l.markAfterHangUp(c)
		default:
			l.markAfterReset(c)
			l.disruptByReset(c)
		}
		c.failed = nil
		c.readers = nil
		c.timestamps = nil
		delete(l.conns, key)
	})
}
