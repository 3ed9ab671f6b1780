package adminapi

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// RemoveRaftVoter serves RemoveRaftVoter (81), version 0. The controllers stay the same while
// the cluster runs.
func RemoveRaftVoter(r *broker.Request, q *kmsg.RemoveRaftVoterRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.RemoveRaftVoterResponse)
	resp.ErrorCode, resp.ErrorMessage = describedError(removeVoterError(r, q))
	return resp, nil
}

func removeVoterError(r *broker.Request, q *kmsg.RemoveRaftVoterRequest) error {
	voters, err := findVoters(r, q.ClusterID)
	switch {
	case err != nil:
		return err
	case q.VoterID < 0 || q.VoterDirectoryID == [16]byte{}:
		return invalid("Remove voter request didn't include a valid voter")
	case !slices.ContainsFunc(voters, func(v election.QuorumReplica) bool {
		return v.ID == q.VoterID && directoryID("controller", v.ID) == q.VoterDirectoryID
	}):
		return broker.Refuse(kerr.VoterNotFound,
			fmt.Sprintf("Cannot remove voter %s from the set of voters %s", voterKey(q.VoterID, q.VoterDirectoryID), voterKeys(voters)))
	}
	return broker.Refuse(kerr.UnsupportedVersion, "The controllers of minikafka stay the same while the cluster runs.")
}
