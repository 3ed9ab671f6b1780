package proxy

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/security"
)

// ErrRefused is the error if the cluster does not accept the proxy, or the proxy not the cluster's certificate.
var ErrRefused = errors.New("proxy: no access to the cluster")

// login authenticates the proxy on a connection to a broker, unless a client does that itself.
type login struct {
	ctx       context.Context
	mechanism sasl.Mechanism
	address   string
	greeted   bool // a broker answers ApiVersions once before it wants SASL
	done      bool
	renew     time.Time // when to authenticate again (KIP-368); the zero time means never
}

// prepare authenticates before a request that needs it.
func (u *upstream) prepare(request []byte) error {
	l := u.login
	if l == nil {
		return nil
	}
	expired := !l.renew.IsZero() && !time.Now().Before(l.renew)
	if l.done && !expired {
		return nil
	}
	if !l.done {
		switch key := kmsg.Key(binary.BigEndian.Uint16(request)); {
		case key == kmsg.ApiVersions && !l.greeted:
			return nil
		case key == kmsg.SASLHandshake:
			u.login = nil // the client authenticates itself
			return nil
		}
	}
	written := u.written
	u.login, u.written = nil, func() {}
	err := l.authenticate(u)
	u.login, u.written = l, written
	return err
}

// authenticate begins a session with the broker, or renews it.
func (l *login) authenticate(u *upstream) error {
	began := time.Now()
	name := l.mechanism.Name()
	shake := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: name}
	resp, err := u.ask(shake, ownID, 0)
	if err != nil {
		return err
	}
	switch h := resp.(*kmsg.SASLHandshakeResponse); h.ErrorCode {
	case 0:
	case kerr.UnsupportedSaslMechanism.Code:
		return fmt.Errorf("%w: the broker at %s does not offer SASL mechanism %s: choose %s", ErrRefused, l.address, name, strings.Join(h.SupportedMechanisms, " or "))
	default:
		return fmt.Errorf("%w: the broker at %s has no SASL there: choose security.protocol PLAINTEXT or SSL: %w", ErrRefused, l.address, kerr.ErrorForCode(h.ErrorCode))
	}
	session, token, err := l.mechanism.Authenticate(l.ctx, l.address)
	for l.done = false; err == nil && !l.done; {
		resp, err = u.ask(&kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: token}, ownID, 0)
		if err != nil {
			return err
		}
		a := resp.(*kmsg.SASLAuthenticateResponse)
		if a.ErrorCode != 0 {
			why := *cmp.Or(a.ErrorMessage, new(kerr.ErrorForCode(a.ErrorCode).Error()))
			return fmt.Errorf("%w: the broker at %s refuses SASL mechanism %s: %s", ErrRefused, l.address, name, why)
		}
		lifetime := durations.Millis(a.SessionLifetimeMillis)
		if lifetime > 0 {
			l.renew = began.Add(lifetime / 100 * 85) // as Kafka's clients do at the earliest (ExpiringCredentialRefreshConfig)
		}
		l.done, token, err = session.Challenge(a.SASLAuthBytes)
		if err != nil {
			err = fmt.Errorf("%w: %q", err, a.SASLAuthBytes)
		}
	}
	if err != nil {
		return fmt.Errorf("%w: SASL mechanism %s with the broker at %s: %w", ErrRefused, name, l.address, err)
	}
	return nil
}

// answerToken answers a part of the client's authentication with the proxy that is not a request.
func (c *conn) answerToken(token []byte) ([]byte, error) {
	answer, err := c.session.Token(token)
	if err != nil {
		return nil, err
	}
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...), nil
}

// passToken passes on a part of the client's authentication with the broker that is not a request. It does not wait,
// because some tokens get no answer.
func (c *conn) passToken(token []byte) {
	back := func(answer []byte) { _, _ = c.client.Write(answer) } // The reader notices if the client has gone.
	c.up.tokens.Store(&back)
	c.respond(nil, c.up.write(token))
}

// encrypt does TLS's handshake with a broker.
func (p *Proxy) encrypt(ctx context.Context, c net.Conn, address string) (net.Conn, error) {
	t := p.config.TLS.Clone()
	if t.ServerName == "" {
		t.ServerName, _, _ = net.SplitHostPort(address)
	}
	if !t.InsecureSkipVerify && t.VerifyConnection == nil && t.VerifyPeerCertificate == nil {
		security.VerifyBroker(t, t.ServerName)
	}
	ctx, cancel := context.WithTimeout(ctx, dialWithin)
	defer cancel()
	s := tls.Client(c, t)
	err := s.HandshakeContext(ctx)
	if err == nil {
		return s, nil
	}
	_ = c.Close()
	advice := ""
	switch {
	case errors.As(err, new(x509.HostnameError)):
		advice = "name the broker as its certificate does, or set ssl.endpoint.identification.algorithm to nothing"
	case errors.As(err, new(x509.UnknownAuthorityError)):
		advice = "set ssl.truststore.location to the certificate of the authority that has signed it, or enable.ssl.certificate.verification=false"
	case errors.As(err, new(tls.RecordHeaderError)), errors.Is(err, io.EOF):
		return nil, fmt.Errorf("the broker at %s ends TLS's handshake; if it is without TLS, choose security.protocol PLAINTEXT or SASL_PLAINTEXT: %w", address, err)
	default:
		return nil, err
	}
	return nil, fmt.Errorf("%w: the certificate of the broker at %s: %w: %s", ErrRefused, address, err, advice)
}

// explain finds out what a broker wants that ends the connection instead of answering.
func (p *Proxy) explain(address string, err error) error {
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	if p.config.TLS == nil {
		d := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialWithin}, Config: &tls.Config{InsecureSkipVerify: true}} // asks for nothing else
		if c, failed := d.DialContext(p.ctx, "tcp", address); failed == nil {
			_ = c.Close()
			return fmt.Errorf("%w: the broker wants TLS: choose security.protocol SSL or SASL_SSL", ErrRefused)
		}
	}
	if p.config.SASL == nil {
		if u, failed := p.dial(p.ctx, address, func(error) {}); failed == nil {
			defer u.Close()
			resp, _ := u.exchange(p.ctx, &kmsg.SASLHandshakeRequest{Version: 1})
			if h, is := resp.(*kmsg.SASLHandshakeResponse); is && h.ErrorCode == kerr.UnsupportedSaslMechanism.Code {
				return fmt.Errorf("%w: the broker wants SASL: choose security.protocol SASL_PLAINTEXT or SASL_SSL, and sasl.mechanism %s",
					ErrRefused, strings.Join(h.SupportedMechanisms, " or "))
			}
		}
	}
	return err
}
