package broker

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/audit/auditor"
	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/internal/groups"
)

// API is one API key that the broker serves.
type API struct {
	Key kmsg.Key
	// Min and Max are the versions that ApiVersions offers. Served is the lowest that is
	// answered: Produce offers 0-2 for the sake of old librdkafka, and closes the
	// connection on them, as Kafka does.
	Min, Max, Served int16
	// Handle answers a request; nil means no answer. An error closes the connection;
	// what is wrong with one topic or partition goes into the answer.
	Handle func(*Request) (kmsg.Response, error)
}

// Serve makes an API of a function that answers decoded requests.
func Serve[Q kmsg.Request](key kmsg.Key, minVersion, maxVersion int16, f func(*Request, Q) (kmsg.Response, error)) API {
	return API{key, minVersion, maxVersion, minVersion, func(r *Request) (kmsg.Response, error) {
		return f(r, r.Body.(Q))
	}}
}

// From returns the API with versions below first offered, but not answered.
func (a API) From(first int16) API {
	a.Served = first
	return a
}

// Find returns the API of a key, or nil if it is not served.
func (b *Broker) Find(key int16) *API {
	i, found := slices.BinarySearchFunc(b.APIs, kmsg.Key(key), func(a API, k kmsg.Key) int { return cmp.Compare(a.Key, k) })
	if !found {
		return nil
	}
	return &b.APIs[i]
}

// Anonymous is the principal of a client that did not authenticate.
const Anonymous = security.Anonymous

// Request is a client's request in progress. One goroutine uses it.
type Request struct {
	// Ctx ends with the client's connection or the broker.
	Ctx     context.Context // The request is what lives as long as its context.
	Broker  *Broker
	Key     kmsg.Key
	Version int16
	// ClientID is "" where the client sent null.
	ClientID string
	// Host is the client's address without its port.
	Host string
	// Listener is the name of the listener to which the client is connected.
	Listener string
	// Principal is who the client is, as Kafka writes it: "User:alice".
	Principal string
	// TokenAuthenticated is set if a delegation token has authenticated the client.
	TokenAuthenticated bool
	// ACLs report what the client may do; nil means everything. See [Request.May].
	ACLs func(op kmsg.ACLOperation, of kmsg.ACLResourceType, name string) bool
	// Conn identifies the client's connection; nil for requests without one.
	Conn any
	// Body is the decoded request with its version. It may be kept, its bytes too.
	Body kmsg.Request
	// Unread are partitions of a share session that a fault or an ACL answers instead of ShareFetch.
	Unread []log.PartitionID
	// Appends are set by Produce: what became of the batches.
	Appends []auditor.Append
	// Forged is set if a fault has answered instead of the broker.
	Forged bool
}

// Endpoint returns the address of a broker's listener with the same name as the client's.
func (r *Request) Endpoint(b *election.Broker) (host string, port int32) {
	for _, e := range b.Endpoints {
		if e.Listener == r.Listener {
			return e.Host, e.Port
		}
	}
	return "", -1
}

// May reports whether the client may use a resource. What a request always needs has been checked
// before the request is handled.
func (r *Request) May(op kmsg.ACLOperation, of kmsg.ACLResourceType, name string) bool {
	return r.ACLs == nil || r.ACLs(op, of, name)
}

// Warn logs why a request is refused, once for each client id, kind of request and message.
func (r *Request) Warn(message string, args ...any) {
	about := []any{"host", r.Host, "request", r.Key.Name(), "version", r.Version}
	r.Broker.WarnOfClient(r.ClientID, r.Key.Name(), message, append(about, args...)...)
}

// WarnOfClient logs why a client is refused, once for each client id, occasion and message.
func (b *Broker) WarnOfClient(clientID, occasion, message string, args ...any) {
	const longestID = 100
	id := clientID[:min(len(clientID), longestID)]
	if unwarned := b.Config.Unwarned; unwarned == nil || unwarned(once.Key(message, id, occasion)) {
		cmp.Or(b.Config.Refusals, b.Logger).Warn(message, append([]any{"clientID", id}, args...)...)
	}
}

// Client is the sender of the request as groups know it.
func (r *Request) Client() groups.Client {
	return groups.Client{ID: r.ClientID, Host: "/" + r.Host, Version: r.Version, MayDescribe: func(topic string) bool {
		return r.May(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, topic)
	}}
}

// Promised waits for the answer that a group has promised.
func Promised[T kmsg.Response](ctx context.Context, q kmsg.Request, p *groups.Promise[T]) (kmsg.Response, error) {
	select {
	case resp := <-p.Answer():
		resp.SetVersion(q.GetVersion())
		return resp, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Ended is the error of a request whose client no longer waits. Handlers return it when an
// answer may say only that ctx has ended.
func Ended(ctx context.Context) error { return ctx.Err() }

// AcksAll is the value of acks that waits for the high watermark.
const AcksAll = -1

// Recovered turns a panic of a request's handler into its error. It must be deferred.
func (b *Broker) Recovered(r *Request, err *error) {
	if p := recover(); p != nil {
		b.Logger.Error("a request failed", "api", r.Key.Name(), "version", r.Version, "panic", p, slog.String("stack", string(debug.Stack())))
		*err = fmt.Errorf("server: panic in %s: %v", r.Key.Name(), p)
	}
}
