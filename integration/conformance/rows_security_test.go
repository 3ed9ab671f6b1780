package conformance_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/integration/conformance"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
)

// The codes of authentication.
const (
	unsupportedMechanism   code = 33
	illegalSaslState       code = 34
	authenticationFailed   code = 58
	delegationNotFound     code = 62
	delegationMismatch     code = 63
	delegationNotAllowed   code = 64
	delegationDenied       code = 65
	resourceNotFound       code = 91
	duplicateResource      code = 92
	unacceptableCredential code = 93
)

// securityRows is part C of the table: connections and authentication.
func securityRows() []row {
	all := slices.Concat(plainRows(), scramRows(), tlsRows(), sessionRows(), userRows(), tokenRows(), delegationRows())
	for i := range all {
		all[i].secure = true
	}
	return all
}

func plainRows() []row {
	return []row{
		{id: "C01", title: "SASL/PLAIN with the right password gets an empty token, and requests are served afterwards", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			hello := e.greet(c, 1, "PLAIN")
			check(e, "handshake", code(hello.ErrorCode), none)
			check(e, "PLAIN is one of the mechanisms", slices.Contains(hello.SupportedMechanisms, "PLAIN"), true)
			resp := e.token(c, passwordToken("alice", "secret"))
			check(e, "token", code(resp.ErrorCode), none)
			check(e, "size of the answer", len(resp.SASLAuthBytes), 0)
			check(e, "lifetime of the session", resp.SessionLifetimeMillis, 0)
			e.served(c)
		}},
		{id: "C02", title: "a wrong password or an unknown user is SASL_AUTHENTICATION_FAILED, and the connection ends", run: func(e *env) {
			for _, token := range []string{passwordToken("alice", "wrong"), passwordToken("carol", "secret")} {
				c := e.speak(e.plug("SASL"))
				e.greet(c, 1, "PLAIN")
				resp := e.token(c, token)
				check(e, "token", code(resp.ErrorCode), authenticationFailed)
				check(e, "message", message(resp.ErrorMessage), "Authentication failed: Invalid username or password")
				e.closed("afterwards", c)
			}
		}},
		{id: "C03", title: "an unknown mechanism is UNSUPPORTED_SASL_MECHANISM with the list of mechanisms, and the connection ends", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			hello := e.greet(c, 1, "DIGEST-MD5")
			check(e, "handshake", code(hello.ErrorCode), unsupportedMechanism)
			check(e, "PLAIN is one of the mechanisms", slices.Contains(hello.SupportedMechanisms, "PLAIN"), true)
			e.closed("afterwards", c)
		}},
		{id: "C04", title: "a request before the authentication ends the connection without a response", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			if err := c.Send(request(kmsg.NewPtrMetadataRequest(), 12)); err != nil {
				e.fatalf("%v", err)
			}
			e.closed("afterwards", c)
		}},
		{id: "C05", title: "ApiVersions is served before the authentication, but only once", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			q := kmsg.NewPtrApiVersionsRequest()
			check(e, "first", code(request1[*kmsg.ApiVersionsResponse](e, c, q).ErrorCode), none)
			if err := c.Send(q); err != nil {
				e.fatalf("%v", err)
			}
			e.closed("the second time", c)
		}},
		{id: "C06", title: "another request instead of a token is ILLEGAL_SASL_STATE, and the connection ends", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			e.greet(c, 1, "PLAIN")
			q := kmsg.NewPtrFindCoordinatorRequest()
			q.Version, q.CoordinatorKey = 3, "group"
			check(e, "response", code(request1[*kmsg.FindCoordinatorResponse](e, c, q).ErrorCode), illegalSaslState)
			e.closed("afterwards", c)
		}},
		{id: "C07", title: "after version 0 of SaslHandshake, tokens have no header: a right one gets an empty response", run: func(e *env) {
			conn := e.plug("SASL")
			c := e.speak(conn)
			check(e, "handshake", code(e.greet(c, 0, "PLAIN").ErrorCode), none)
			e.write(c, passwordToken("alice", "secret"))
			check(e, "size of the answer", e.readSize(conn), 0)
			e.served(c)
		}},
		{id: "C08", title: "after version 0 of SaslHandshake, a wrong password ends the connection without a response", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			e.greet(c, 0, "PLAIN")
			e.write(c, passwordToken("alice", "wrong"))
			e.closed("afterwards", c)
		}},
		{id: "C09", title: "a second SaslHandshake or SaslAuthenticate is ILLEGAL_SASL_STATE, and the connection goes on", run: func(e *env) {
			c := e.login("SASL", "alice")
			check(e, "handshake", code(e.greet(c, 1, "PLAIN").ErrorCode), illegalSaslState)
			resp := e.token(c, passwordToken("alice", "secret"))
			check(e, "token", code(resp.ErrorCode), illegalSaslState)
			check(e, "message", message(resp.ErrorMessage), "SaslAuthenticate request received after successful authentication")
			e.served(c)
		}},
		{id: "C10", title: "SaslHandshake without SASL is ILLEGAL_SASL_STATE, and the connection goes on", run: func(e *env) {
			c := e.conn(e.A)
			check(e, "handshake", code(e.greet(c, 1, "PLAIN").ErrorCode), illegalSaslState)
			e.served(c)
		}},
		{id: "C11", title: "a malformed token of PLAIN is refused with a message that says why", run: func(e *env) {
			for token, why := range map[string]string{
				"alice":                   "Invalid SASL/PLAIN response: expected 3 tokens, got 1",
				"\x00alice\x00secret\x00": "Invalid SASL/PLAIN response: expected 3 tokens, got 4",
				"\x00\x00secret":          "Authentication failed: username not specified",
				"\x00alice\x00":           "Authentication failed: password not specified",
				"bob\x00alice\x00secret":  "Authentication failed: Client requested an authorization id that is different from username",
			} {
				c := e.speak(e.plug("SASL"))
				e.greet(c, 1, "PLAIN")
				resp := e.token(c, token)
				check(e, "code", code(resp.ErrorCode), authenticationFailed)
				check(e, "message", message(resp.ErrorMessage), why)
				e.closed("afterwards", c)
			}
		}},
		{id: "C12", title: "before the authentication, a request above sasl.server.max.receive.size ends the connection", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			e.greet(c, 1, "PLAIN")
			if err := c.Write([]byte{0, 8, 0, 1}); err != nil {
				e.fatalf("%v", err)
			}
			e.closed("after its length", c)
		}},
		{id: "C13", title: "Metadata has the addresses of the listener that the client uses", run: func(e *env) {
			metadata := e.served(e.login("SASL", "alice"))
			check(e, "address of A", e.addressIn(metadata, e.A), e.advertised(e.A, "SASL"))
			metadata = ask[*kmsg.MetadataResponse](e, e.A, request(kmsg.NewPtrMetadataRequest(), 12))
			check(e, "address of A in plain text", e.addressIn(metadata, e.A), e.cluster.Addrs()[e.A])
		}},
	}
}

func scramRows() []row {
	mechanisms := []string{"SCRAM-SHA-256", "SCRAM-SHA-512"}
	return []row{
		{id: "C20", title: "SCRAM with the right password ends with the broker's signature", run: func(e *env) {
			for _, m := range mechanisms {
				c := e.speak(e.plug("SASL"))
				check(e, m, code(e.scrambled(c, m, "alice", "secret").ErrorCode), none)
				e.served(c)
			}
		}},
		{id: "C21", title: "SCRAM says the same of a wrong password and of an unknown user, and the connection ends", run: func(e *env) {
			for _, m := range mechanisms {
				for _, user := range []string{"alice", "carol"} {
					c := e.speak(e.plug("SASL"))
					resp := e.scrambled(c, m, user, "wrong")
					check(e, m, code(resp.ErrorCode), authenticationFailed)
					check(e, "message", message(resp.ErrorMessage), "Authentication failed during authentication due to invalid credentials with SASL mechanism "+m)
					e.closed("afterwards", c)
				}
			}
		}},
		{id: "C22", title: "SCRAM out of order is SASL_AUTHENTICATION_FAILED, and the connection ends", run: func(e *env) {
			for _, token := range []string{"", "c=biws,r=abc,p=AAAA", "n,,n=alice", "p=tls-unique,,n=alice,r=abc"} {
				c := e.speak(e.plug("SASL"))
				e.greet(c, 1, "SCRAM-SHA-256")
				check(e, "code", code(e.token(c, token).ErrorCode), authenticationFailed)
				e.closed("afterwards", c)
			}
		}},
	}
}

func tlsRows() []row {
	return []row{
		{id: "C30", title: "TLS works with SASL and without", run: func(e *env) {
			c, err := e.secure("TLS", e.trust())
			check(e, "handshake of TLS", err, nil)
			e.served(c)
			c, err = e.secure("BOTH", e.trust())
			check(e, "handshake of TLS", err, nil)
			e.greet(c, 1, "PLAIN")
			check(e, "token", code(e.token(c, passwordToken("alice", "secret")).ErrorCode), none)
			e.served(c)
		}},
		{id: "C31", title: "a client that expects another host refuses the broker's certificate", run: func(e *env) {
			config := e.trust()
			config.ServerName = "example.org"
			_, err := e.secure("TLS", config)
			check(e, "is it the name", errors.As(err, new(x509.HostnameError)), true)
		}},
		{id: "C32", title: "where certificates are required, a client needs one that is valid", run: func(e *env) {
			expired := e.expired()
			stranger, err := security.NewAuthority()
			check(e, "another authority", err, nil)
			strange, err := stranger.ClientTLS("alice")
			check(e, "its certificate", err, nil)
			for what, certificates := range map[string][]tls.Certificate{
				"none": nil, "an expired one": {expired}, "one of an unknown authority": strange.Certificates,
			} {
				config := e.trust()
				config.Certificates = nil
				if len(certificates) > 0 { // Certificates would be left out if the broker does not name their authority.
					config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificates[0], nil }
				}
				c, err := e.secure("MUTUAL", config)
				if err == nil { // TLS 1.3 tells the client later.
					_, err = c.Request(request(kmsg.NewPtrMetadataRequest(), 12))
				}
				check(e, what+" is refused", err != nil, true)
			}
			c, err := e.secure("MUTUAL", e.trust())
			check(e, "handshake with a valid one", err, nil)
			e.served(c)
		}},
		{id: "C33", title: "a request without TLS to a listener with TLS ends the connection", run: func(e *env) {
			c := e.speak(e.plug("TLS"))
			_, err := c.Request(request(kmsg.NewPtrMetadataRequest(), 12))
			check(e, "is it refused", err != nil && !errors.Is(err, rawclient.ErrTimeout), true)
		}},
		{id: "C34", title: "TLS to a listener without TLS ends the connection", run: func(e *env) {
			_, err := e.secure("SASL", e.trust())
			check(e, "is it refused", err != nil && !errors.Is(err, os.ErrDeadlineExceeded), true)
		}},
		{id: "C35", title: "TLS 1.1 is refused", run: func(e *env) {
			config := e.trust()
			config.MinVersion, config.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
			_, err := e.secure("TLS", config)
			check(e, "is it refused", err != nil && !errors.Is(err, os.ErrDeadlineExceeded), true)
		}},
	}
}

// sessionRows are about connections.max.reauth.ms.
func sessionRows() []row {
	return []row{
		{id: "C40", title: "where sessions end, the response to the last token says when, and the client can authenticate again", run: func(e *env) {
			c := e.speak(e.plug("SHORT"))
			for range 2 {
				check(e, "handshake", code(e.greet(c, 1, "PLAIN").ErrorCode), none)
				resp := e.token(c, passwordToken("alice", "secret"))
				check(e, "token", code(resp.ErrorCode), none)
				check(e, "lifetime of the session", resp.SessionLifetimeMillis, conformance.SessionMs)
				e.served(c)
			}
			check(e, "a third handshake in the same second", code(e.greet(c, 1, "PLAIN").ErrorCode), illegalSaslState)
		}},
		{id: "C41", title: "a client that authenticates again as another user is refused, and the connection ends", run: func(e *env) {
			c := e.login("SHORT", "alice")
			check(e, "handshake", code(e.greet(c, 1, "PLAIN").ErrorCode), none)
			resp := e.token(c, passwordToken("bob", "secret too"))
			check(e, "token", code(resp.ErrorCode), authenticationFailed)
			check(e, "message", message(resp.ErrorMessage), "Cannot change principals during re-authentication from User.alice: User.bob")
			e.closed("afterwards", c)
		}},
		{id: "C42", title: "a client that authenticates again with another mechanism loses the connection", run: func(e *env) {
			c := e.login("SHORT", "alice")
			check(e, "handshake", code(e.greet(c, 1, "SCRAM-SHA-256").ErrorCode), none)
			if err := c.Send(kmsg.NewPtrSASLAuthenticateRequest()); err != nil {
				e.fatalf("%v", err)
			}
			e.closed("after a token", c)
		}},
		{id: "C43", title: "a request after the end of the session ends the connection", run: func(e *env) {
			c := e.login("SHORT", "alice")
			e.pause(conformance.SessionMs*time.Millisecond + time.Second)
			if err := c.Send(request(kmsg.NewPtrMetadataRequest(), 12)); err != nil {
				e.fatalf("%v", err)
			}
			e.closed("afterwards", c)
		}},
	}
}

// userRows are about the credentials of SCRAM.
func userRows() []row {
	return []row{
		{id: "C50", title: "AlterUserScramCredentials adds a user and removes it; its connections go on", run: func(e *env) {
			name := e.freshName()
			check(e, "adding it", e.alterUser(name, 1, 4096), none)
			var open *rawclient.Conn
			e.wait("the user can authenticate", func() error {
				open = e.speak(e.plug("SASL"))
				return is("the last answer", code(e.scrambled(open, "SCRAM-SHA-256", name, "secret").ErrorCode), none)
			})
			users := e.describeUsers(name)
			check(e, "description", code(users[0].ErrorCode), none)
			check(e, "number of credentials", len(users[0].CredentialInfos), 1)
			check(e, "mechanism", users[0].CredentialInfos[0].Mechanism, 1)
			check(e, "iterations", users[0].CredentialInfos[0].Iterations, 4096)
			check(e, "removing it", e.alterUser(name, 1, 0), none)
			e.wait("the user cannot authenticate", func() error {
				c := e.speak(e.plug("SASL"))
				return is("the last answer", code(e.scrambled(c, "SCRAM-SHA-256", name, "secret").ErrorCode), authenticationFailed)
			})
			e.served(open)
		}},
		{id: "C51", title: "AlterUserScramCredentials refuses bad names, mechanisms and iterations, and two changes of a user", run: func(e *env) {
			name := e.freshName()
			check(e, "an empty name", e.alterUser("", 1, 4096), unacceptableCredential)
			check(e, "an unknown mechanism", e.alterUser(name, 3, 4096), unsupportedMechanism)
			check(e, "few iterations", e.alterUser(name, 1, 4095), unacceptableCredential)
			check(e, "many iterations", e.alterUser(name, 1, 16385), unacceptableCredential)
			check(e, "removing what is not there", e.alterUser(name, 1, 0), resourceNotFound)
			check(e, "two changes", e.alterUser(name, 1, 4096, 2), duplicateResource)
		}},
		{id: "C52", title: "DescribeUserScramCredentials refuses an unknown user, and one that is named twice", run: func(e *env) {
			check(e, "unknown", code(e.describeUsers(e.freshName())[0].ErrorCode), resourceNotFound)
			users := e.describeUsers("alice", "alice")
			check(e, "answers", len(users), 1)
			check(e, "named twice", code(users[0].ErrorCode), duplicateResource)
		}},
	}
}

// tokenRows are about the tokens of OAuth.
func tokenRows() []row {
	const refused = `{"status":"invalid_token"}`
	return []row{
		{id: "C60", title: "OAUTHBEARER accepts a token without a signature; the session ends with it", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			e.greet(c, 1, "OAUTHBEARER")
			resp := e.token(c, bearer("", "alice", time.Hour))
			check(e, "token", code(resp.ErrorCode), none)
			check(e, "size of the answer", len(resp.SASLAuthBytes), 0)
			check(e, "does the session last for an hour", resp.SessionLifetimeMillis > 3_500_000 && resp.SessionLifetimeMillis <= 3_600_000, true)
			e.served(c)
		}},
		{id: "C61", title: "a token that has expired gets a response with JSON, and SASL_AUTHENTICATION_FAILED once the client has confirmed it", run: func(e *env) {
			c := e.speak(e.plug("SASL"))
			e.greet(c, 1, "OAUTHBEARER")
			resp := e.token(c, bearer("", "alice", -time.Hour))
			check(e, "token", code(resp.ErrorCode), none)
			check(e, "response", string(resp.SASLAuthBytes), refused)
			resp = e.token(c, "\x01")
			check(e, "confirmation", code(resp.ErrorCode), authenticationFailed)
			check(e, "message", message(resp.ErrorMessage), refused)
			e.closed("afterwards", c)
		}},
		{id: "C62", title: "a token for another user than the client asks for, and a malformed one, are SASL_AUTHENTICATION_FAILED", run: func(e *env) {
			for token, why := range map[string]string{
				bearer("a=bob", "alice", time.Hour): "Authentication failed: Client requested an authorization id (bob) that is different from the token's principal name (alice)",
				"n,,\x01":                           "Authentication failed during authentication due to invalid credentials with SASL mechanism OAUTHBEARER",
			} {
				c := e.speak(e.plug("SASL"))
				e.greet(c, 1, "OAUTHBEARER")
				resp := e.token(c, token)
				check(e, "token", code(resp.ErrorCode), authenticationFailed)
				check(e, "message", message(resp.ErrorMessage), why)
				e.closed("afterwards", c)
			}
		}},
	}
}

// delegationRows are about delegation tokens.
func delegationRows() []row {
	return []row{
		{id: "C70", title: "a delegation token authenticates its owner with SCRAM, who cannot create more tokens with it", run: func(e *env) {
			c := e.login("SASL", "alice")
			t := e.delegate(c)
			check(e, "creation", code(t.ErrorCode), none)
			check(e, "owner", t.PrincipalType+":"+t.PrincipalName, "User:alice")
			check(e, "days until it must be renewed", (t.ExpiryTimestamp-t.IssueTimestamp)/86_400_000, 1)
			check(e, "days until its end", (t.MaxTimestamp-t.IssueTimestamp)/86_400_000, 7)
			e.wait("the token can be used", func() error {
				c = e.speak(e.plug("SASL"))
				return is("the last answer", code(e.scramble(c, tokenAuth(t.TokenID, t.HMAC)).ErrorCode), none)
			})
			e.served(c)
			check(e, "creation with the token", code(e.delegate(c).ErrorCode), delegationNotAllowed)
		}},
		{id: "C71", title: "a client that has not authenticated cannot use delegation tokens", run: func(e *env) {
			c := e.conn(e.A)
			check(e, "creation", code(e.delegate(c).ErrorCode), delegationNotAllowed)
			check(e, "description", code(e.describeTokens(c).ErrorCode), delegationNotAllowed)
		}},
		{id: "C72", title: "owners and renewers see a delegation token and can renew it; a period below 0 removes it", run: func(e *env) {
			alice, bob := e.login("SASL", "alice"), e.login("SASL", "bob")
			t := e.delegate(alice, "bob")
			sees := func(c *rawclient.Conn) bool {
				return slices.ContainsFunc(e.describeTokens(c).TokenDetails, func(d kmsg.DescribeDelegationTokenResponseTokenDetail) bool { return d.TokenID == t.TokenID })
			}
			e.wait("bob sees the token", func() error { return is("does he", sees(bob), true) })
			e.wait("bob may renew it", func() error { return is("renewal", e.renew(bob, t.HMAC), none) })
			check(e, "renewal of an unknown token", e.renew(bob, []byte("x")), delegationNotFound)
			own := e.delegate(bob)
			e.wait("alice may not renew bob's", func() error { return is("renewal", e.renew(alice, own.HMAC), delegationMismatch) })
			check(e, "does alice see bob's", len(e.describeTokens(alice, "bob").TokenDetails) > 1, false)
			q := kmsg.NewPtrExpireDelegationTokenRequest()
			q.Version, q.HMAC, q.ExpiryPeriodMillis = 2, t.HMAC, -1
			check(e, "removal", code(request1[*kmsg.ExpireDelegationTokenResponse](e, alice, q).ErrorCode), none)
			e.wait("the token is gone", func() error { return is("does bob see it", sees(bob), false) })
		}},
	}
}
