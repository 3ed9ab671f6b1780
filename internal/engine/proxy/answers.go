package proxy

import (
	"crypto/sha256"
	"reflect"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/log"
)

// controllers is a type of endpoints (EndpointType).
const controllers = 2

// redirect replaces the addresses of brokers in an answer by those of the proxy, and learns
// from it.
func (p *Proxy) redirect(answer kmsg.Response) error {
	switch r := answer.(type) {
	case *kmsg.MetadataResponse:
		p.learn(r)
	case *kmsg.DescribeClusterResponse:
		if r.EndpointType == controllers {
			return nil // clients do not connect to them
		}
	case *kmsg.ApiVersionsResponse:
		// Nobody could read the answers to newer versions.
		for i := range r.ApiKeys {
			if k := &r.ApiKeys[i]; kmsg.RequestForKey(k.ApiKey) != nil {
				k.MaxVersion = min(k.MaxVersion, kmsg.RequestForKey(k.ApiKey).MaxVersion())
			}
		}
	}
	for _, b := range brokersIn(answer) {
		host, port := b.FieldByName("Host"), b.FieldByName("Port")
		h, n, err := p.locate(int32(b.FieldByName("NodeID").Int()), host.String(), int32(port.Int()))
		if err != nil {
			return err
		}
		host.SetString(h)
		port.SetInt(int64(n))
	}
	return nil
}

// brokersIn returns the parts of a response that have a broker's NodeID, Host and Port. The response may be nil.
func brokersIn(answer kmsg.Response) []reflect.Value {
	if answer == nil || !mayName(answer.Key()) {
		return nil
	}
	r := reflect.ValueOf(answer).Elem()
	parts := []reflect.Value{r} // The early versions of FindCoordinator have no list.
	for _, name := range []string{"Brokers", "Coordinators", "NodeEndpoints"} {
		if list := r.FieldByName(name); list.IsValid() {
			for i := range list.Len() {
				parts = append(parts, list.Index(i))
			}
		}
	}
	return slices.DeleteFunc(parts, func(part reflect.Value) bool {
		port := part.FieldByName("Port")
		return !port.IsValid() || port.Int() <= 0
	})
}

// learn keeps the names and ids of topics, for faults.
func (p *Proxy) learn(m *kmsg.MetadataResponse) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range m.Topics {
		if t := &m.Topics[i]; t.Topic != nil && t.TopicID != ([16]byte{}) {
			p.names[t.TopicID] = *t.Topic
			p.ids[*t.Topic] = t.TopicID
		}
	}
}

// topic is a [faults.Topics].
func (p *Proxy) topic(name string, id [16]byte) (string, [16]byte, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if id == ([16]byte{}) {
		id = p.ids[name]
	} else {
		name = p.names[id]
	}
	return name, id, name != "" && id != ([16]byte{})
}

// identify completes the name or the id of a topic. Topics of old clusters get an id that is made
// of their names.
func (p *Proxy) identify(name string, id [16]byte) (string, log.TopicID) {
	name, id, known := p.topic(name, id)
	if !known && name != "" {
		sum := sha256.Sum256([]byte(name))
		copy(id[:], sum[:])
	}
	return name, id
}

// mayName reports whether the response to a request may have the address of a broker.
func mayName(key int16) bool {
	switch kmsg.Key(key) {
	case kmsg.Metadata, kmsg.FindCoordinator, kmsg.DescribeCluster:
		return true
	case kmsg.Produce, kmsg.Fetch, kmsg.ShareFetch, kmsg.ShareAcknowledge: // These name new leaders.
		return true
	default:
		return false
	}
}
