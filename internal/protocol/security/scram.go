package security

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"hash"
	"strings"

	"github.com/xdg-go/scram"

	"github.com/minikafka/minikafka/election"
)

// The mechanisms of SCRAM, numbered as in the protocol (ScramMechanism).
const (
	ScramSHA256 int8 = 1
	ScramSHA512 int8 = 2
)

// The number of iterations that credentials may have.
const (
	MinIterations = 4096
	MaxIterations = 16384
)

var (
	errUnknownUser   = errors.New("security: unknown user")
	errRepeatedNonce = errors.New("the client repeats its SCRAM nonce, as old versions of librdkafka do, and Kafka 4 refuses that " +
		"even with the right password: update librdkafka, or use the mechanism PLAIN")
)

// scramHashes are the hash functions of the mechanisms.
var scramHashes = map[int8]func() hash.Hash{ScramSHA256: sha256.New, ScramSHA512: sha512.New}

// NewCredential makes the credential of a user with a password. mechanism must be known.
func NewCredential(mechanism int8, password string) (election.SCRAMCredential, error) {
	salt := make([]byte, 16)
	_, _ = rand.Read(salt) // never fails
	h := scramHashes[mechanism]
	salted, err := pbkdf2.Key(h, password, salt, MinIterations, h().Size())
	return SaltedCredential(mechanism, MinIterations, salt, salted), err
}

// SaltedCredential makes a credential of a salted password (ScramFormatter).
func SaltedCredential(mechanism int8, iterations int32, salt, password []byte) election.SCRAMCredential {
	h := scramHashes[mechanism]
	sign := func(text string) []byte {
		mac := hmac.New(h, password)
		_, _ = mac.Write([]byte(text))
		return mac.Sum(nil)
	}
	stored := h()
	_, _ = stored.Write(sign("Client Key"))
	return election.SCRAMCredential{
		Mechanism: mechanism, Iterations: iterations, Salt: salt, StoredKey: stored.Sum(nil), ServerKey: sign("Server Key"),
	}
}

// ScramUsers finds the credential of a name, which is that of a user or, with byToken, the id of a
// delegation token. known is false if there is none.
type ScramUsers func(mechanism int8, name string, byToken bool) (c election.SCRAMCredential, client Client, known bool)

// scramExchange is an exchange of SCRAM with one client (ScramSaslServer).
type scramExchange struct {
	*scram.ServerConversation
	nonce   string // of the server's first message
	byToken bool
	client  Client // who the credential belongs to
}

// NewScram begins an exchange.
func NewScram(mechanism int8, users ScramUsers) Mechanism {
	s := &scramExchange{}
	find := func(name string) (scram.StoredCredentials, error) {
		c, client, known := users(mechanism, name, s.byToken)
		if !known {
			return scram.StoredCredentials{}, errUnknownUser
		}
		s.client = client
		return scram.StoredCredentials{
			KeyFactors: scram.KeyFactors{Salt: string(c.Salt), Iters: int(c.Iterations)}, StoredKey: c.StoredKey, ServerKey: c.ServerKey,
		}, nil
	}
	server, _ := scram.HashGeneratorFcn(scramHashes[mechanism]).NewServer(find) // never fails
	s.ServerConversation = server.NewConversation()
	return s
}

// Next answers the client's first or final message. The first one says if the client has a
// delegation token (ScramExtensions).
func (s *scramExchange) Next(token []byte) ([]byte, *Client, error) {
	s.byToken = strings.Contains(string(token)+",", ",tokenauth=true,")
	if got := scramNonce(string(token)); s.nonce != "" && got != s.nonce && strings.HasSuffix(got, s.nonce) {
		return nil, nil, errRepeatedNonce
	}
	answer, err := s.Step(string(token))
	s.nonce = scramNonce(answer)
	switch {
	case err != nil:
		return nil, nil, err
	case s.AuthzID() != "" && s.AuthzID() != s.Username():
		return nil, nil, refusal("Authentication failed: Client requested an authorization id that is different from username")
	case !s.Valid():
		return []byte(answer), nil, nil
	}
	return []byte(answer), &s.client, nil
}

// scramNonce returns the nonce of a message, or "".
func scramNonce(message string) string {
	_, rest, _ := strings.Cut(","+message, ",r=")
	nonce, _, _ := strings.Cut(rest, ",")
	return nonce
}
