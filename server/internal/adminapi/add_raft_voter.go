package adminapi

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/server/broker"
)

// AddRaftVoter serves AddRaftVoter (80), versions 0-1. There are no controllers that could be
// added, so Kafka's last check fails: whether the new one answers.
func AddRaftVoter(r *broker.Request, q *kmsg.AddRaftVoterRequest) (kmsg.Response, error) {
	resp := q.ResponseKind().(*kmsg.AddRaftVoterResponse)
	resp.ErrorCode, resp.ErrorMessage = describedError(addVoterError(r, q))
	return resp, nil
}

func addVoterError(r *broker.Request, q *kmsg.AddRaftVoterRequest) error {
	voters, err := findVoters(r, q.ClusterID)
	if err != nil {
		return err
	}
	ofControllers := func(l kmsg.AddRaftVoterRequestListener) bool { return l.Name == "CONTROLLER" }
	key := voterKey(q.VoterID, q.VoterDirectoryID)
	switch {
	case q.VoterID < 0 || q.VoterDirectoryID == [16]byte{}:
		return invalid("Add voter request didn't include a valid voter")
	case !slices.ContainsFunc(q.Listeners, ofControllers):
		return invalid("Add voter request didn't include the endpoint for the default listener ListenerName(CONTROLLER)")
	case slices.ContainsFunc(voters, func(v election.QuorumReplica) bool { return v.ID == q.VoterID }):
		return broker.Refuse(kerr.DuplicateVoter, fmt.Sprintf("The voter id for %s is already part of the set of voters %s.", key, voterKeys(voters)))
	}
	return broker.Refuse(kerr.RequestTimedOut, "Aborted add voter operation for since API_VERSIONS returned an error BROKER_NOT_AVAILABLE")
}

// findVoters returns the controllers, if the cluster is the one that the client means.
func findVoters(r *broker.Request, cluster *string) ([]election.QuorumReplica, error) {
	if id := r.Broker.Config.ClusterID; cluster != nil && *cluster != id {
		return nil, broker.Refuse(kerr.InconsistentClusterID, fmt.Sprintf("The given id %q doesn't match the cluster id %q", *cluster, id))
	}
	quorum, err := r.Broker.Controller.Quorum(r.Ctx)
	if err != nil {
		return nil, err
	}
	return quorum.Voters, nil
}

// voterKey is how Kafka writes a controller and its directory (ReplicaKey).
func voterKey(id int32, directory [16]byte) string {
	return fmt.Sprintf("ReplicaKey(id=%d, directoryId=%s)", id, base64.RawURLEncoding.EncodeToString(directory[:]))
}

func voterKeys(voters []election.QuorumReplica) string {
	var keys []string
	for _, v := range voters {
		keys = append(keys, voterKey(v.ID, directoryID("controller", v.ID)))
	}
	return "[" + strings.Join(keys, ", ") + "]"
}
