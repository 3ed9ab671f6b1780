package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// AnyBroker is the broker of [Proxy.Ask] when all can answer.
const AnyBroker int32 = -1

// Ask sends a request of the proxy's own to a broker, and returns the answer as the cluster gave it,
// with the brokers' own addresses. The version is the newest one that both sides know, but no newer
// than the request's own if that is set.
func (p *Proxy) Ask(ctx context.Context, broker int32, q kmsg.Request) (kmsg.Response, error) {
	addresses := p.addresses()
	if broker != AnyBroker {
		address, known := addresses[broker]
		if !known {
			return nil, fmt.Errorf("%w: broker %d is unknown", ErrUnreachable, broker)
		}
		return p.askAt(ctx, address, q)
	}
	errs := []error{ErrUnreachable}
	ids := slices.Sorted(maps.Keys(addresses))
	if first := slices.Index(ids, p.answered.Load()); first >= 0 {
		ids = append(ids[first:], ids[:first]...)
	}
	for _, id := range ids {
		limited, cancel := context.WithTimeout(ctx, anyWithin)
		resp, err := p.askAt(limited, addresses[id], q)
		cancel()
		if err == nil {
			p.answered.Store(id)
			return resp, nil
		}
		errs = append(errs, fmt.Errorf("broker %d: %w", id, err))
		if ctx.Err() != nil {
			break
		}
	}
	return nil, errors.Join(errs...)
}

// anyWithin is how long to wait for one broker if others can answer too. It may be paused.
const anyWithin = 3 * time.Second

// own is a connection for the proxy's own requests.
type own struct {
	*upstream
	versions map[int16]int16 // the newest that the broker knows, by key
}

// askAt asks the broker at an address.
func (p *Proxy) askAt(ctx context.Context, address string, q kmsg.Request) (kmsg.Response, error) {
	c, err := p.connect(ctx, address)
	if err != nil {
		return nil, err
	}
	newest, known := c.versions[q.Key()]
	if !known {
		p.release(address, c)
		return nil, fmt.Errorf("proxy: the broker at %s does not know %s", address, kmsg.NameForKey(q.Key()))
	}
	if limit := q.GetVersion(); limit > 0 {
		newest = min(newest, limit)
	}
	q.SetVersion(min(newest, q.MaxVersion()))
	resp, err := c.exchange(ctx, q)
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	p.release(address, c)
	return resp, nil
}

// connect returns a connection to a broker.
func (p *Proxy) connect(ctx context.Context, address string) (*own, error) {
	if c := p.reuse(address); c != nil {
		return c, nil
	}
	up, err := p.dial(ctx, address, func(error) {})
	if err != nil {
		return nil, err
	}
	c := &own{up, map[int16]int16{}}
	resp, err := c.exchange(ctx, kmsg.NewPtrApiVersionsRequest())
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	for _, k := range resp.(*kmsg.ApiVersionsResponse).ApiKeys {
		c.versions[k.ApiKey] = k.MaxVersion
	}
	return c, nil
}

// reuse returns a connection that waits for the next request and has not ended, or nil.
func (p *Proxy) reuse(address string) *own {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, c := range slices.Backward(p.idle[address]) {
		p.idle[address] = p.idle[address][:i]
		if c.ended.Load() == nil {
			return c
		}
	}
	return nil
}

// release keeps a connection for the next request.
func (p *Proxy) release(address string, c *own) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || len(p.idle[address]) >= idleKept {
		_ = c.Close()
		return
	}
	p.idle[address] = append(p.idle[address], c)
}

// idleKept is how many connections to each broker are kept.
const idleKept = 4

// ownID is the client id of the proxy's own requests.
const ownID = "minikafka-proxy"

// exchange sends a request, and returns its answer, or nil if it has none.
func (u *upstream) exchange(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerWithin, fmt.Errorf("no response within %v: is this a Kafka broker?", answerWithin))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = u.Close() })
	resp, err := u.ask(q, ownID, 0)
	if !stop() && err != nil {
		err = context.Cause(ctx)
	}
	return resp, err
}
