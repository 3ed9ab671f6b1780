package audit

import "time"

// connection is a connection of a client to a broker.
type connection struct {
	broker int32
	client *client // nil until it has sent records
	// lastHeld is when a fault last held up one of its requests.
	lastHeld time.Time
	// failed has the first batch of each partition that has failed and has not been resent.
	failed  map[*partitionLedger]*failure
	readers map[*partitionLedger]*reader
}

type connectionKey struct {
	broker  int32
	address string
}

// connection returns the connection of an exchange.
func (l *Ledger) connection(x *Exchange) *connection {
	key := connectionKey{x.Broker, x.Address}
	if l.conns[key] == nil {
		l.conns[key] = &connection{broker: x.Broker, failed: map[*partitionLedger]*failure{}, readers: map[*partitionLedger]*reader{}}
	}
	return l.conns[key]
}

// Closed records the end of a connection. It is orderly if the client has closed it, and had read all responses.
func (l *Ledger) Closed(broker int32, address string, orderly bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key := connectionKey{broker, address}
	c := l.conns[key]
	if c == nil {
		return
	}
	if orderly {
		l.markAfterHangUp(c)
	} else {
		l.markAfterReset(c)
		l.disruptByReset(c)
	}
	c.failed = nil
	c.readers = nil
	delete(l.conns, key)
}
