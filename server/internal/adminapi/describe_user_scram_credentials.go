package adminapi

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/server/broker"
)

// DescribeUserScramCredentials serves DescribeUserScramCredentials (50), version 0 (ScramImage).
// An empty list means all users.
func DescribeUserScramCredentials(r *broker.Request, q *kmsg.DescribeUserSCRAMCredentialsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.DescribeUserSCRAMCredentialsResponse)
	resp.ErrorMessage = kmsg.StringPtr("") // not null
	known := r.Broker.Image().Credentials
	users, repeated := split(q.Users, func(u kmsg.DescribeUserSCRAMCredentialsRequestUser) string { return u.Name })
	if len(q.Users) == 0 {
		for _, name := range slices.Sorted(maps.Keys(known)) {
			users = append(users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name})
		}
	}
	add := func(user string, err error) {
		result := kmsg.DescribeUserSCRAMCredentialsResponseResult{User: user}
		result.ErrorCode, result.ErrorMessage = apiError(err)
		if err == nil {
			for _, c := range known[user] {
				info := kmsg.DescribeUserSCRAMCredentialsResponseResultCredentialInfo{Mechanism: c.Mechanism, Iterations: c.Iterations}
				result.CredentialInfos = append(result.CredentialInfos, info)
			}
		}
		resp.Results = append(resp.Results, result)
	}
	for _, u := range users {
		var err error
		if known[u.Name] == nil {
			err = broker.Refuse(kerr.ResourceNotFound, "Attempt to describe a user credential that does not exist: "+u.Name)
		}
		add(u.Name, err)
	}
	for _, name := range repeated {
		add(name, broker.Refuse(kerr.DuplicateResource, "Cannot describe SCRAM credentials for the same user twice in a single request: "+name))
	}
	return resp, nil
}
