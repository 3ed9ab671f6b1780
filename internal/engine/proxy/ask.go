package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/engine"
	"github.com/minikafka/minikafka/server/cluster"
)

// AnyBroker is the broker of [Proxy.Ask] when all can answer.
const AnyBroker int32 = -1

// Ask sends a request of the proxy's own to a broker, and returns the answer as the cluster gave it,
// with the brokers' own addresses. The answer is complete, but may have error codes: see [engine.AskOnce].
//
// The version is the newest one that both sides know, but no newer than the request's own if that is set.
// If there is none, the error is [kerr.UnsupportedVersion].
func (p *Proxy) Ask(ctx context.Context, broker int32, q kmsg.Request) (kmsg.Response, error) {
	if broker == AnyBroker {
		return p.askAny(ctx, q)
	}
	address, known := p.addresses()[broker]
	if !known {
		return nil, fmt.Errorf("%w: broker %d is unknown", ErrUnreachable, broker)
	}
	return p.askAt(ctx, address, q)
}

// Asker returns how to ask a broker, or [AnyBroker].
func (p *Proxy) Asker(broker int32) engine.Asker {
	return func(ctx context.Context, q kmsg.Request) (kmsg.Response, error) { return p.Ask(ctx, broker, q) }
}

// askAny asks one broker after the other until one answers. With ZooKeeper, only the controller answers some requests.
func (p *Proxy) askAny(ctx context.Context, q kmsg.Request) (kmsg.Response, error) {
	addresses := p.addresses()
	ids := slices.Sorted(maps.Keys(addresses))
	if first := slices.Index(ids, p.answered.Load()); first >= 0 {
		ids = append(ids[first:], ids[:first]...)
	}
	silent := []error{ErrUnreachable}
	var refusal error
	for _, id := range ids {
		limited, cancel := context.WithTimeout(ctx, anyWithin)
		resp, err := p.askAt(limited, addresses[id], q)
		cancel()
		if err == nil && errors.Is(errorcode.Check(q, resp), kerr.NotController) {
			err = kerr.NotController
		}
		if err == nil {
			p.answered.Store(id)
			return resp, nil
		}
		if errors.Is(err, ErrUnreachable) {
			silent = append(silent, fmt.Errorf("broker %d: %w", id, err))
		} else {
			refusal = err
		}
		if engine.IsFinal(err) || ctx.Err() != nil {
			break
		}
	}
	if refusal != nil {
		return nil, refusal
	}
	return nil, errors.Join(silent...)
}

// anyWithin is how long to wait for one broker if others can answer too. It may be paused.
const anyWithin = 3 * time.Second

// tryWithin is how long one request of a wait may take. A paused broker never responds.
const tryWithin = 10 * time.Second

// Await asks the cluster until there is no error, or one that [engine.IsFinal]. The last one is part of the timeout's.
func (p *Proxy) Await(ctx context.Context, what string, ask func(context.Context) error) error {
	err := p.stage.AskUntil(ctx, what, func() error {
		ctx, cancel := context.WithTimeout(ctx, tryWithin)
		defer cancel()
		defer context.AfterFunc(p.ctx, cancel)()
		if err := p.ctx.Err(); err != nil {
			return err
		}
		return ask(ctx)
	})
	if errors.Is(err, cluster.ErrClosed) {
		return fmt.Errorf("%w: %w", err, p.ctx.Err())
	}
	return err
}

// Retry is like [Proxy.Await], but does not wait for brokers that are down: it returns [ErrUnreachable] at once.
func (p *Proxy) Retry(ctx context.Context, what string, ask func(context.Context) error) error {
	var down error
	err := p.Await(ctx, what, func(ctx context.Context) error {
		err := ask(ctx)
		if errors.Is(err, ErrUnreachable) && p.ctx.Err() == nil {
			down = err
			return nil
		}
		return err
	})
	return cmp.Or(err, down)
}

// downError is the error of a broker that accepts no connection of the proxy, or does not respond in time.
type downError struct{ error }

func (e downError) Unwrap() []error { return []error{e.error, ErrUnreachable} }

// own is a connection for the proxy's own requests.
type own struct {
	*upstream
	versions map[int16]kmsg.ApiVersionsResponseApiKey // those of the broker, by key
}

// askAt asks the broker at an address. An answer that is incomplete becomes an error.
func (p *Proxy) askAt(ctx context.Context, address string, q kmsg.Request) (kmsg.Response, error) {
	c, err := p.connect(ctx, address)
	if err != nil {
		return nil, err
	}
	offered, known := c.versions[q.Key()]
	version := min(offered.MaxVersion, cmp.Or(q.GetVersion(), q.MaxVersion()))
	if !known || version < offered.MinVersion {
		p.release(address, c)
		return nil, fmt.Errorf("the version of Kafka at %s cannot answer %s: %w", address, kmsg.NameForKey(q.Key()), kerr.UnsupportedVersion)
	}
	q.SetVersion(version)
	fillOlderFields(q)
	resp, err := c.exchange(ctx, q)
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	p.release(address, c)
	if resp == nil {
		return nil, nil // acks=0
	}
	fillNewerFields(resp)
	if !errorcode.IsComplete(q, resp) {
		return nil, errorcode.Check(q, resp)
	}
	return resp, nil
}

// connect returns a connection to a broker.
func (p *Proxy) connect(ctx context.Context, address string) (*own, error) {
	if c := p.reuse(address); c != nil {
		return c, nil
	}
	up, err := p.dial(ctx, address, func(error) {})
	if err != nil {
		return nil, downError{err}
	}
	c := &own{up, map[int16]kmsg.ApiVersionsResponseApiKey{}}
	resp, err := engine.AskOnce[*kmsg.ApiVersionsResponse](ctx, c.exchange, kmsg.NewPtrApiVersionsRequest())
	if err == nil && len(resp.ApiKeys) == 0 {
		err = errorcode.ErrIncomplete
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	for _, k := range resp.ApiKeys {
		c.versions[k.ApiKey] = k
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
	if err != nil && (ctx.Err() != nil || errors.Is(err, ErrRefused)) {
		return nil, downError{err}
	}
	return resp, err
}
