package proxy

import (
	"maps"
	"slices"
)

// IDs are the ids of all brokers that the proxy has heard of, sorted.
func (p *Proxy) IDs() []int32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.nodes))
}

// Addr is the address at which clients reach a broker, or "".
func (p *Proxy) Addr(broker int32) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := p.nodes[broker]; n != nil {
		return n.listener.Addr().String()
	}
	return ""
}

// Reset closes the connections of a broker's clients, which can connect again at once.
func (p *Proxy) Reset(broker int32) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		if c.node.id == broker {
			c.close()
		}
	}
}
