package server

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/configs"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/broker"
)

// newSASL returns how clients of a listener authenticate.
func newSASL(b *broker.Broker, listener string, values configs.BrokerValues) *security.SASL {
	settings, passwords := values.Settings(), security.PlainUsers(values.Static, b.Config.Users)
	s := &security.SASL{
		Mechanisms: map[string]func() security.Mechanism{},
		MaxReauth:  durations.Millis(settings.ConnectionsMaxReauthMs),
	}
	plain := security.Plain(func(name string) (string, bool) {
		password, known := passwords[name]
		return password, known
	})
	users := scramUsers(b)
	for _, name := range settings.SaslEnabledMechanisms {
		switch name {
		case "PLAIN":
			s.Mechanisms[name] = func() security.Mechanism { return plain }
		case "OAUTHBEARER":
			admitsUnsigned := slices.Contains(b.Config.UnsignedTokens, listener)
			s.Mechanisms[name] = func() security.Mechanism { return b.Config.Tokens.NewBearer(admitsUnsigned) }
		case "SCRAM-SHA-256":
			s.Mechanisms[name] = func() security.Mechanism { return security.NewScram(security.ScramSHA256, users) }
		case "SCRAM-SHA-512":
			s.Mechanisms[name] = func() security.Mechanism { return security.NewScram(security.ScramSHA512, users) }
		}
	}
	return s
}

// scramUsers finds credentials in the metadata.
func scramUsers(b *broker.Broker) security.ScramUsers {
	return func(mechanism int8, name string, byToken bool) (none election.SCRAMCredential, client security.Client, known bool) {
		m := b.Image()
		if !byToken {
			for _, c := range m.Credentials[name] {
				if c.Mechanism == mechanism {
					return c, security.User(name), true
				}
			}
			return none, client, false
		}
		key, _ := b.Static.Value("delegation.token.secret.key")
		t := m.Tokens[name]
		if t == nil {
			return none, client, false
		}
		password := base64.StdEncoding.EncodeToString(security.TokenHMAC(key, name))
		c, err := security.NewCredential(mechanism, password)
		return c, security.Client{Principal: t.Owner, ByToken: true, Expires: time.UnixMilli(t.Expires)}, err == nil
	}
}

// saslHandshake serves SaslHandshake (17), versions 0-1, where it does not begin an
// authentication.
func saslHandshake(_ *broker.Request, q *kmsg.SASLHandshakeRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.SASLHandshakeResponse)
	resp.ErrorCode = kerr.IllegalSaslState.Code
	return resp, nil
}

// saslAuthenticate serves SaslAuthenticate (36), versions 0-2, outside of an authentication.
func saslAuthenticate(_ *broker.Request, q *kmsg.SASLAuthenticateRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.SASLAuthenticateResponse)
	resp.ErrorCode = kerr.IllegalSaslState.Code
	resp.ErrorMessage = kmsg.StringPtr("SaslAuthenticate request received after successful authentication")
	return resp, nil
}

// shakeHands does TLS's handshake, if the listener has TLS.
func (c *conn) shakeHands() error {
	t, ok := c.net.(*tls.Conn)
	if !ok {
		return nil
	}
	if err := c.server.Pass(c.ctx); err != nil {
		return err
	}
	_ = t.SetDeadline(deadline(c.server.Settings.ConnectionsMaxIdleMs))
	if err := t.Handshake(); err != nil {
		return handshakeError(t, err)
	}
	if !c.session.Pending() {
		c.session.Client = security.TLSClient(t.ConnectionState())
	}
	return nil
}

// answerToken answers a token that is not part of a request.
func (c *conn) answerToken(token []byte) error {
	answer, err := c.session.Token(token)
	if err != nil {
		c.delayFailure(err)
		return err
	}
	return c.write(append(binary.BigEndian.AppendUint32(nil, uint32(len(answer))), answer...), false)
}

// delayFailure waits before a client learns that it could not authenticate, or that its
// connection ends.
func (c *conn) delayFailure(err error) {
	if delay := c.server.Settings.ConnectionFailedAuthenticationDelayMs; delay > 0 && (err != nil || c.session.Failure() != nil) {
		broker.Wait(c.ctx, durations.Millis(delay))
	}
}

// maxFrame is the size of the largest frame that the client may send now.
func (c *conn) maxFrame() int {
	if c.session.Pending() {
		return int(c.server.Settings.SaslServerMaxReceiveSize)
	}
	return int(c.server.Settings.SocketRequestMaxBytes)
}
