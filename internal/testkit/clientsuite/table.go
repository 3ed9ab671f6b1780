package clientsuite

import "slices"

// Case is one row of the table.
type Case struct {
	// Name says what happens, and the result.
	Name string
	// Needs are the features that a library must support.
	Needs []Feature
	// Virtual cases run in a testing/synctest bubble; see [Env.Virtual].
	Virtual bool
	Run     func(*Env)
}

// For returns the cases that a library supports.
func For(c Client) []Case {
	return slices.DeleteFunc(slices.Clone(cases), func(s Case) bool {
		return slices.ContainsFunc(s.Needs, func(f Feature) bool { return !c.Has(f) })
	})
}

var cases = []Case{
	{Name: "AcksOneIsLostWithTheLeader", Run: acksOneIsLost},
	{Name: "AcksAllIsKept", Run: acksAllIsKept},
	{Name: "AcksNoneLosesWithoutNotice", Run: acksNoneLosesWithoutNotice},
	{Name: "MinInSyncReplicas", Run: minInSyncReplicas},
	{Name: "TwoReplicasSurviveOne", Run: twoReplicasSurviveOne},
	{Name: "InFlightWithoutRetryIsLost", Run: inFlightIsLost},
	{Name: "InFlightWithRetryIsKept", Run: inFlightIsKept},
	{Name: "LostAnswerWithoutRetryIsAnError", Run: lostAnswerIsAnError},
	{Name: "LostAnswerWithRetryIsTwice", Run: lostAnswerIsTwice},
	{Name: "LostAnswerWithIdempotenceIsOnce", Needs: []Feature{Idempotence}, Run: lostAnswerIsOnce},
	{Name: "FaultLosesAnswer", Virtual: true, Run: faultLosesAnswer},
	{Name: "FaultLosesAnswerOfIdempotent", Needs: []Feature{Idempotence}, Virtual: true, Run: faultLosesAnswerOnce},
	{Name: "RefusedFirstIsReordered", Needs: []Feature{InFlight}, Virtual: true, Run: refusedFirstIsReordered},
	{Name: "RefusedFirstIsFirst", Virtual: true, Run: refusedFirstIsFirst},
	{Name: "StreamThroughLeaderCrashes", Run: stream},
	{Name: "NoLeaderUntilOneInSyncReturns", Run: noLeaderUntilInSync},
	{Name: "UncleanElectionLosesRecords", Run: uncleanElectionLoses},
	{Name: "SlowFollowerLeavesAndReturns", Run: slowFollower},
	{Name: "LeaderPausesBriefly", Virtual: true, Run: leaderPausesBriefly},
	{Name: "LeaderPausesForLong", Virtual: true, Run: leaderPausesForLong},
	{Name: "FollowerPauses", Virtual: true, Run: followerPauses},
	{Name: "FlappingISR", Virtual: true, Run: flappingISR},
	{Name: "LeaderIsCutOff", Virtual: true, Run: leaderIsCutOff},
	{Name: "DiskOfLeaderFails", Virtual: true, Run: diskOfLeaderFails},
	{Name: "LossyNetwork", Virtual: true, Run: lossyNetwork},
	{Name: "ControllerCrash", Run: controllerCrash},
	{Name: "LingerMakesBatches", Run: lingerMakesBatches},
	{Name: "BatchBytesSplitBatches", Needs: []Feature{BatchBytes}, Run: batchBytesSplit},
}
