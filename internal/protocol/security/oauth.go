package security

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

// ErrUnsigned is the refusal of a token without a signature, which anybody can make.
var ErrUnsigned = errors.New("security: the token has no signature")

// TokenIssuer signs the OAuth tokens of one cluster.
type TokenIssuer struct{ key *ecdsa.PrivateKey }

// NewTokenIssuer makes an issuer with a key of its own.
func NewTokenIssuer() (*TokenIssuer, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	return &TokenIssuer{key}, err
}

// Issue returns a token for a user. Its expiry is rounded down to a whole second.
func (i *TokenIssuer) Issue(user string, lifetime time.Duration) (string, error) {
	now := time.Now()
	claims := jwt.RegisteredClaims{Subject: user, IssuedAt: jwt.NewNumericDate(now), ExpiresAt: jwt.NewNumericDate(now.Add(lifetime))}
	return jwt.NewWithClaims(jwt.SigningMethodES256, claims).SignedString(i.key)
}

// tokenClaims keep the milliseconds of the expiry, as Kafka does. Package jwt would end a token up to a second early.
type tokenClaims struct {
	jwt.RegisteredClaims
	ExpirySeconds json.Number `json:"exp"`
}

// GetExpirationTime implements [jwt.Claims].
func (c *tokenClaims) GetExpirationTime() (*jwt.NumericDate, error) {
	seconds, err := c.ExpirySeconds.Float64()
	if err != nil {
		return nil, fmt.Errorf("%w: exp", jwt.ErrTokenRequiredClaimMissing)
	}
	whole, fraction := math.Modf(seconds)
	return &jwt.NumericDate{Time: time.Unix(int64(whole), int64(fraction*1e9)).Round(time.Millisecond)}, nil
}

// check returns the client of a token. It accepts its own tokens, and with admitsUnsigned also those without a
// signature, as Kafka does once the mechanism is enabled (OAuthBearerUnsecuredValidatorCallbackHandler).
func (i *TokenIssuer) check(token string, admitsUnsigned bool) (*Client, error) {
	claims := tokenClaims{}
	_, err := jwt.ParseWithClaims(token, &claims, func(t *jwt.Token) (any, error) {
		switch {
		case t.Method != jwt.SigningMethodNone:
			return &i.key.PublicKey, nil
		case admitsUnsigned:
			return jwt.UnsafeAllowNoneSignatureType, nil
		}
		return nil, ErrUnsigned
	}, jwt.WithValidMethods([]string{"ES256", "none"}), jwt.WithExpirationRequired(), jwt.WithIssuedAt())
	if err == nil && claims.Subject == "" {
		err = fmt.Errorf("%w: the token has no subject", ErrRefused)
	}
	if err != nil {
		return nil, err
	}
	expiry, _ := claims.GetExpirationTime() // The parser has checked it.
	return &Client{Principal: "User:" + claims.Subject, Expires: expiry.Time}, nil
}

// bearerMessage is the client's first message: an authorization id, which may be missing, and
// the token, among extensions that have no effect (OAuthBearerClientInitialResponse).
var bearerMessage = regexp.MustCompile(`^n,(?:a=([^,]+))?,\x01(?:[A-Za-z]+=[^\x01]+\x01)*?` +
	`auth=(?i:bearer) +([-_~+/.a-zA-Z0-9]+=*)\x01(?:[A-Za-z]+=[^\x01]+\x01)*\x01$`)

// bearerExchange is an exchange of OAUTHBEARER with one client (OAuthBearerSaslServer).
type bearerExchange struct {
	issuer         *TokenIssuer
	admitsUnsigned bool
	// refused is what is wrong with the token. The client has been told that it is invalid, and must confirm that.
	refused error
}

// invalidToken is the answer to a token that is refused.
const invalidToken = `{"status":"invalid_token"}`

// Next answers a token, or the confirmation that the client knows of its refusal.
func (b *bearerExchange) Next(token []byte) ([]byte, *Client, error) {
	if b.refused != nil && string(token) == "\x01" {
		return nil, nil, fmt.Errorf("%w: %w", Refusal(invalidToken), b.refused)
	}
	m := bearerMessage.FindSubmatch(token)
	if m == nil {
		return nil, nil, fmt.Errorf("%w: not a message of OAUTHBEARER", ErrRefused)
	}
	client, err := b.issuer.check(string(m[2]), b.admitsUnsigned)
	b.refused = err
	if err != nil {
		return []byte(invalidToken), nil, nil //nolint:nilerr // The client's confirmation gets the error.
	}
	if id := string(m[1]); id != "" && "User:"+id != client.Principal {
		return nil, nil, refusal("Authentication failed: Client requested an authorization id (%s) that is different from the token's principal name (%s)",
			id, client.Principal[len("User:"):])
	}
	return []byte{}, client, nil
}

// NewBearer begins an exchange of OAUTHBEARER.
func (i *TokenIssuer) NewBearer(admitsUnsigned bool) Mechanism {
	return &bearerExchange{issuer: i, admitsUnsigned: admitsUnsigned}
}
