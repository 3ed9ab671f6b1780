package adminapi

import (
	"crypto/hmac"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/durations"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/clientlog"
)

// checkTokens refuses clients that may not use delegation tokens: those that have not
// authenticated, or only with such a token (KafkaApis.allowTokenRequests).
func checkTokens(r *broker.Request) error {
	switch {
	case r.Principal == security.Anonymous || r.TokenAuthenticated:
		return kerr.DelegationTokenRequestNotAllowed
	case tokenKey(r) == "":
		return kerr.DelegationTokenAuthDisabled
	}
	return nil
}

func tokenKey(r *broker.Request) string {
	key, _ := r.Broker.Static.Value("delegation.token.secret.key")
	return key
}

// lifetime is the end of a period that starts now and is at most that of a config; 0 or less
// means that.
func lifetime(r *broker.Request, now, period int64, config string) int64 {
	most := r.Broker.Static.Int(config)
	if period <= 0 || period > most {
		period = most
	}
	return durations.AddMillis(now, period)
}

// CreateDelegationToken serves CreateDelegationToken (38), versions 1-3. From v3 on a client can
// create tokens of other owners.
func CreateDelegationToken(r *broker.Request, q *kmsg.CreateDelegationTokenRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.CreateDelegationTokenResponse)
	now := time.Now().UnixMilli()
	t := &election.DelegationToken{Owner: r.Principal, Requester: r.Principal, Issued: now}
	if q.OwnerPrincipalName != nil && *q.OwnerPrincipalName != "" && q.OwnerPrincipalType != nil {
		t.Owner = *q.OwnerPrincipalType + ":" + *q.OwnerPrincipalName
	}
	resp.PrincipalType, resp.PrincipalName, _ = strings.Cut(t.Owner, ":")
	resp.TokenRequesterPrincipalType, resp.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
	resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = -1, -1, -1
	err := checkTokens(r)
	if err == nil && t.Owner != r.Principal && !r.May(kmsg.ACLOperationCreateTokens, kmsg.ACLResourceTypeUser, t.Owner) {
		clientlog.WarnOfDenial(r, kmsg.ACLOperationCreateTokens, kmsg.ACLResourceTypeUser, t.Owner)
		err = kerr.DelegationTokenAuthorizationFailed
	}
	for _, renewer := range q.Renewers {
		if renewer.PrincipalType != "User" && err == nil {
			err = kerr.InvalidPrincipalType
		}
		t.Renewers = append(t.Renewers, renewer.PrincipalType+":"+renewer.PrincipalName)
	}
	t.Max = lifetime(r, now, q.MaxLifetimeMillis, "delegation.token.max.lifetime.ms")
	t.Expires = min(t.Max, lifetime(r, now, 0, "delegation.token.expiry.time.ms"))
	id := security.NewTokenID()
	if err == nil {
		err = change(r, &election.SetToken{ID: id, Token: t})
	}
	if err == nil {
		resp.IssueTimestamp, resp.ExpiryTimestamp, resp.MaxTimestamp = t.Issued, t.Expires, t.Max
		resp.TokenID, resp.HMAC = id, security.TokenHMAC(tokenKey(r), id)
	}
	resp.ErrorCode = broker.ErrorCode(err)
	return resp, nil
}

// RenewDelegationToken serves RenewDelegationToken (39), versions 1-2.
func RenewDelegationToken(r *broker.Request, q *kmsg.RenewDelegationTokenRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.RenewDelegationTokenResponse)
	end, err := changeToken(r, q.HMAC, false, func(now int64) int64 {
		return lifetime(r, now, q.RenewTimeMillis, "delegation.token.expiry.time.ms")
	})
	resp.ErrorCode, resp.ExpiryTimestamp = broker.ErrorCode(err), end
	return resp, nil
}

// ExpireDelegationToken serves ExpireDelegationToken (40), versions 1-2. A negative period
// removes the token.
func ExpireDelegationToken(r *broker.Request, q *kmsg.ExpireDelegationTokenRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.ExpireDelegationTokenResponse)
	end, err := changeToken(r, q.HMAC, q.ExpiryPeriodMillis < 0, func(now int64) int64 {
		return durations.AddMillis(now, max(q.ExpiryPeriodMillis, 0))
	})
	resp.ErrorCode, resp.ExpiryTimestamp = broker.ErrorCode(err), end
	return resp, nil
}

// changeToken sets the end of a token, which it returns, or removes the token
// (DelegationTokenControlManager).
func changeToken(r *broker.Request, mac []byte, remove bool, end func(now int64) int64) (int64, error) {
	if err := checkTokens(r); err != nil {
		return -1, err
	}
	now := time.Now().UnixMilli()
	for id, old := range r.Broker.Image().Tokens {
		if !hmac.Equal(security.TokenHMAC(tokenKey(r), id), mac) {
			continue
		}
		t := *old
		t.Expires = min(t.Max, end(now))
		switch expired := old.Expires < now; {
		case !remove && expired:
			return 0, kerr.DelegationTokenExpired
		case t.Owner != r.Principal && !slices.Contains(t.Renewers, r.Principal):
			return 0, kerr.DelegationTokenOwnerMismatch
		case remove:
			return now, change(r, &election.SetToken{ID: id})
		}
		return t.Expires, change(r, &election.SetToken{ID: id, Token: &t})
	}
	return 0, kerr.DelegationTokenNotFound
}

// DescribeDelegationToken serves DescribeDelegationToken (41), versions 1-3. Clients see the
// tokens that they own or may renew, and those that ACLs show them.
func DescribeDelegationToken(r *broker.Request, q *kmsg.DescribeDelegationTokenRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeDelegationTokenResponse)
	if err := checkTokens(r); err != nil {
		resp.ErrorCode = broker.ErrorCode(err)
		return resp, nil
	}
	tokens := r.Broker.Image().Tokens
	for _, id := range slices.Sorted(maps.Keys(tokens)) {
		t := tokens[id]
		ownsOrRenews := func(principal string) bool { return t.Owner == principal || slices.Contains(t.Renewers, principal) }
		// A null list asks for all tokens, and an empty one for none. As in Kafka, a listed owner also matches a renewer.
		asked := q.Owners == nil || slices.ContainsFunc(q.Owners, func(o kmsg.DescribeDelegationTokenRequestOwner) bool {
			return ownsOrRenews(o.PrincipalType + ":" + o.PrincipalName)
		})
		if !asked {
			continue
		}
		visible := ownsOrRenews(r.Principal) ||
			r.May(kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeDelegationToken, id) ||
			r.May(kmsg.ACLOperationDescribeTokens, kmsg.ACLResourceTypeUser, t.Owner)
		if !visible {
			continue
		}
		d := kmsg.DescribeDelegationTokenResponseTokenDetail{TokenID: id, HMAC: security.TokenHMAC(tokenKey(r), id)}
		d.PrincipalType, d.PrincipalName, _ = strings.Cut(t.Owner, ":")
		d.TokenRequesterPrincipalType, d.TokenRequesterPrincipalName, _ = strings.Cut(t.Requester, ":")
		d.IssueTimestamp, d.ExpiryTimestamp, d.MaxTimestamp = t.Issued, t.Expires, t.Max
		for _, renewer := range t.Renewers {
			n := kmsg.NewDescribeDelegationTokenResponseTokenDetailRenewer()
			n.PrincipalType, n.PrincipalName, _ = strings.Cut(renewer, ":")
			d.Renewers = append(d.Renewers, n)
		}
		resp.TokenDetails = append(resp.TokenDetails, d)
	}
	return resp, nil
}
