package adminapi

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/security"
	"github.com/minikafka/minikafka/server/broker"
)

// AlterUserScramCredentials serves AlterUserScramCredentials (51), version 0
// (ScramControlManager). Each user is changed or refused on its own.
func AlterUserScramCredentials(r *broker.Request, q *kmsg.AlterUserSCRAMCredentialsRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AlterUserSCRAMCredentialsResponse)
	image, changes, errs := r.Broker.Image(), map[string]election.SCRAMCredential{}, map[string]error{}
	add := func(user string, c election.SCRAMCredential, err error) {
		switch _, twice := changes[user]; {
		case errs[user] != nil:
		case twice:
			delete(changes, user)
			errs[user] = broker.Refuse(kerr.DuplicateResource, "A user credential cannot be altered twice in the same request")
		case err != nil:
			errs[user] = err
		default:
			changes[user] = c
		}
	}
	for _, d := range q.Deletions {
		err := checkScramUser(d.Name, d.Mechanism)
		if err == nil && !slices.ContainsFunc(image.Credentials[d.Name], func(c election.SCRAMCredential) bool { return c.Mechanism == d.Mechanism }) {
			err = broker.Refuse(kerr.ResourceNotFound, "Attempt to delete a user credential that does not exist")
		}
		add(d.Name, election.SCRAMCredential{Mechanism: d.Mechanism}, err)
	}
	for _, u := range q.Upsertions {
		var c election.SCRAMCredential
		err := checkScramUser(u.Name, u.Mechanism)
		switch {
		case err != nil:
		case u.Iterations < security.MinIterations:
			err = broker.Refuse(kerr.UnacceptableCredential, "Too few iterations")
		case u.Iterations > security.MaxIterations:
			err = broker.Refuse(kerr.UnacceptableCredential, "Too many iterations")
		default:
			c = security.SaltedCredential(u.Mechanism, u.Iterations, u.Salt, u.SaltedPassword)
		}
		add(u.Name, c, err)
	}
	alterCredentials(r, changes, errs)
	for _, user := range slices.Sorted(maps.Keys(errs)) {
		result := kmsg.AlterUserSCRAMCredentialsResponseResult{User: user}
		result.ErrorCode, result.ErrorMessage = apiError(errs[user])
		resp.Results = append(resp.Results, result)
	}
	return resp, nil
}

// alterCredentials changes users, and notes in errs what has become of each.
func alterCredentials(r *broker.Request, changes map[string]election.SCRAMCredential, errs map[string]error) {
	command := &election.AlterCredentials{}
	for user, c := range changes {
		command.Changes = append(command.Changes, election.CredentialChange{User: user, Credential: c})
	}
	var err error
	if len(changes) > 0 {
		err = change(r, command)
	}
	for user := range changes {
		errs[user] = err
	}
}

func checkScramUser(name string, mechanism int8) error {
	switch {
	case name == "":
		return broker.Refuse(kerr.UnacceptableCredential, "Username must not be empty")
	case mechanism != security.ScramSHA256 && mechanism != security.ScramSHA512:
		return broker.Refuse(kerr.UnsupportedSaslMechanism, "Unknown SCRAM mechanism")
	}
	return nil
}
