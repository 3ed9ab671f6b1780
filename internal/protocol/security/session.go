package security

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/faults"
)

// Errors that end a connection.
var (
	ErrState     = errors.New("security: unexpected request during SASL authentication")
	ErrRefused   = errors.New("security: authentication failed")
	ErrMechanism = errors.New("security: unknown SASL mechanism")
	ErrExpired   = errors.New("security: the SASL session has expired")
)

// Anonymous is the principal of a client that has not authenticated (KafkaPrincipal.ANONYMOUS).
const Anonymous = "User:ANONYMOUS"

// Client is who sends the requests of a connection.
type Client struct {
	// Principal has Kafka's form, such as "User:alice".
	Principal string
	// ByToken is set if a delegation token has authenticated the client.
	ByToken bool
	// Expires is the end of the client's credential; the zero time means none.
	Expires time.Time
}

// Mechanism is one exchange of a SASL mechanism with one client (javax's SaslServer).
type Mechanism interface {
	// Next answers the client's next token. The client is nil until it has authenticated. If
	// the error is a [Refusal], the client gets its message, and otherwise a general one.
	Next(token []byte) (answer []byte, client *Client, err error)
}

// Refusal is an error whose message the client may read (SaslAuthenticationException).
type Refusal string

func (r Refusal) Error() string { return string(r) }

func refusal(format string, args ...any) Refusal { return Refusal(fmt.Sprintf(format, args...)) }

// SASL is what the sessions of a listener have in common.
type SASL struct {
	// Mechanisms starts an exchange of each mechanism that clients may use.
	Mechanisms map[string]func() Mechanism
	// MaxReauth is connections.max.reauth.ms; 0 means none.
	MaxReauth time.Duration
}

// Session says who the client of a connection is. With SASL it is the authentication of the
// connection (SaslServerAuthenticator). One goroutine uses it.
type Session struct {
	Client    Client
	sasl      *SASL // nil without
	state     state
	mechanism string
	exchange  Mechanism
	expires   time.Time // zero means never
	again     time.Time // when the client last began to authenticate again
	failure   error
}

// NewSession begins a connection. sasl may be nil.
func NewSession(sasl *SASL) *Session {
	s := &Session{Client: Client{Principal: Anonymous}, sasl: sasl}
	if sasl == nil {
		s.state = authenticated
	}
	return s
}

// state is what a session expects next.
type state int

const (
	versionsOrHandshake state = iota
	handshake
	rawToken      // a token without a Kafka header, after version 0 of SaslHandshake
	token         // SaslAuthenticate
	nothing       // the client may not authenticate again with another mechanism
	authenticated // requests
)

// Failure returns why the connection must end after the last answer, or nil.
func (s *Session) Failure() error { return s.failure }

// Pending reports whether the client has not authenticated yet, or is doing so again.
func (s *Session) Pending() bool { return s.state != authenticated }

// Raw reports whether the next frame is a token for [Session.Token], not a request.
func (s *Session) Raw() bool { return s.state == rawToken }

// Token answers a token that is not part of a request.
func (s *Session) Token(token []byte) ([]byte, error) {
	answer, _, err := s.next(token)
	return answer, err
}

// Answer is asked before a request is served, and returns nil if it may be. Otherwise the
// request belongs to the authentication or is refused. An error ends the connection without an
// answer; see also [Session.Failure].
func (s *Session) Answer(q kmsg.Request) (kmsg.Response, error) {
	switch s.state {
	case authenticated:
		if h, is := q.(*kmsg.SASLHandshakeRequest); is && s.mayRepeat() {
			return s.shakeHands(h), nil
		}
		if !s.expires.IsZero() && time.Now().After(s.expires) {
			return nil, ErrExpired
		}
		return nil, nil
	case token:
		if a, is := q.(*kmsg.SASLAuthenticateRequest); is {
			return s.authenticate(a), nil
		}
		s.failure = s.unexpected(q)
		if resp := faults.Refuse(q, kerr.IllegalSaslState.Code); resp != nil {
			return resp, nil
		}
	case versionsOrHandshake, handshake:
		switch q := q.(type) {
		case *kmsg.ApiVersionsRequest:
			if s.state == versionsOrHandshake {
				s.state = handshake
				return nil, nil
			}
		case *kmsg.SASLHandshakeRequest:
			return s.shakeHands(q), nil
		}
	default: // no request at all
	}
	return nil, fmt.Errorf("%w: %s", ErrState, kmsg.NameForKey(q.Key()))
}

// unexpected returns the error for a request that comes in the middle of an exchange.
func (s *Session) unexpected(q kmsg.Request) error {
	if b, is := s.exchange.(*bearerExchange); is && b.refused != nil { // The client has overlooked the refusal.
		return fmt.Errorf("%w: %w", ErrRefused, b.refused)
	}
	return fmt.Errorf("%w: %s", ErrState, kmsg.NameForKey(q.Key()))
}

// leastRepeat is the least time between two authentications on a connection.
const leastRepeat = time.Second

// mayRepeat reports whether a SaslHandshake begins another authentication. It does if the
// session can expire (KafkaChannel.maybeBeginServerReauthentication).
func (s *Session) mayRepeat() bool {
	now := time.Now()
	if s.expires.IsZero() || now.Sub(s.again) < leastRepeat {
		return false
	}
	s.again = now
	return true
}

func (s *Session) shakeHands(q *kmsg.SASLHandshakeRequest) kmsg.Response {
	resp := q.ResponseKind().(*kmsg.SASLHandshakeResponse)
	resp.SupportedMechanisms = slices.Sorted(maps.Keys(s.sasl.Mechanisms))
	start := s.sasl.Mechanisms[q.Mechanism]
	if start == nil {
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		s.failure = fmt.Errorf("%w: %q", ErrMechanism, q.Mechanism)
		return resp
	}
	switch {
	case s.state == authenticated && s.mechanism != q.Mechanism:
		s.state = nothing
	case q.Version == 0:
		s.state = rawToken
	default:
		s.state = token
	}
	s.mechanism, s.exchange = q.Mechanism, start()
	return resp
}

func (s *Session) authenticate(q *kmsg.SASLAuthenticateRequest) kmsg.Response {
	resp := q.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	answer, lifetime, err := s.next(q.SASLAuthBytes)
	if err != nil {
		resp.ErrorCode = kerr.SaslAuthenticationFailed.Code
		message := "Authentication failed during " + s.occasion() + " due to invalid credentials with SASL mechanism " + s.mechanism
		if r, ok := errors.AsType[Refusal](err); ok {
			message = string(r)
		}
		resp.ErrorMessage, s.failure = &message, err
		return resp
	}
	resp.SASLAuthBytes, resp.SessionLifetimeMillis = answer, lifetime.Milliseconds()
	return resp
}

// repeats reports whether the client has authenticated before.
func (s *Session) repeats() bool { return !s.again.IsZero() }

// occasion is what the client does, in Kafka's words.
func (s *Session) occasion() string {
	if s.repeats() {
		return "re-authentication"
	}
	return "authentication"
}

// next continues the exchange. When the client has authenticated, it also returns how long the
// session may last; 0 means for ever.
func (s *Session) next(token []byte) ([]byte, time.Duration, error) {
	answer, client, err := s.exchange.Next(token)
	switch {
	case err != nil:
		return nil, 0, fmt.Errorf("%w: %w", ErrRefused, err)
	case client == nil:
		return answer, 0, nil
	case s.repeats() && s.Client.Principal != client.Principal:
		return nil, 0, fmt.Errorf("%w: %w", ErrRefused, changed(s.Client.Principal, client.Principal))
	}
	s.Client, s.exchange, s.state = *client, nil, authenticated
	now, lifetime := time.Now(), s.sasl.MaxReauth
	if !client.Expires.IsZero() {
		left := max(0, client.Expires.Sub(now))
		if lifetime == 0 || left < lifetime {
			lifetime = left
		}
	}
	s.expires = time.Time{}
	if s.sasl.MaxReauth > 0 || !client.Expires.IsZero() {
		s.expires = now.Add(lifetime)
	}
	return answer, lifetime, nil
}

// changed refuses a client that authenticates again as somebody else.
func changed(from, to string) Refusal {
	name := func(principal string) string { return strings.Replace(principal, ":", ".", 1) }
	return refusal("Cannot change principals during re-authentication from %s: %s", name(from), name(to))
}
