package server

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/base/lists"
	"github.com/minikafka/minikafka/server/broker"
	"github.com/minikafka/minikafka/server/internal/adminapi"
	"github.com/minikafka/minikafka/server/internal/groupapi"
	"github.com/minikafka/minikafka/server/internal/recordapi"
	"github.com/minikafka/minikafka/server/internal/shareapi"
	"github.com/minikafka/minikafka/server/internal/txnapi"
)

// apis returns the API keys that brokers serve, sorted, with the versions that Apache Kafka
// 4.4.0 offers. Connections and ApiVersions use it.
func apis(sessions *recordapi.FetchSessions) []broker.API { //nolint:funlen // It is a table.
	all := []broker.API{
		broker.Serve(kmsg.Produce, 0, 13, recordapi.Produce).From(3),
		broker.Serve(kmsg.Fetch, 4, 18, sessions.Fetch),
		broker.Serve(kmsg.ListOffsets, 1, 11, recordapi.ListOffsets),
		broker.Serve(kmsg.Metadata, 0, 13, adminapi.Metadata),
		broker.Serve(kmsg.OffsetCommit, 2, 10, groupapi.OffsetCommit),
		broker.Serve(kmsg.OffsetFetch, 1, 10, groupapi.OffsetFetch),
		broker.Serve(kmsg.JoinGroup, 0, 9, groupapi.JoinGroup),
		broker.Serve(kmsg.Heartbeat, 0, 4, groupapi.Heartbeat),
		broker.Serve(kmsg.LeaveGroup, 0, 5, groupapi.LeaveGroup),
		broker.Serve(kmsg.SyncGroup, 0, 5, groupapi.SyncGroup),
		broker.Serve(kmsg.DescribeGroups, 0, 6, groupapi.DescribeGroups),
		broker.Serve(kmsg.ListGroups, 0, 5, groupapi.ListGroups),
		broker.Serve(kmsg.FindCoordinator, 0, 6, adminapi.FindCoordinator),
		broker.Serve(kmsg.ApiVersions, 0, 5, apiVersions),
		broker.Serve(kmsg.SASLHandshake, 0, 1, saslHandshake),
		broker.Serve(kmsg.SASLAuthenticate, 0, 2, saslAuthenticate),
		broker.Serve(kmsg.CreateTopics, 2, 7, adminapi.CreateTopics),
		broker.Serve(kmsg.DeleteTopics, 1, 6, adminapi.DeleteTopics),
		broker.Serve(kmsg.DeleteRecords, 0, 2, recordapi.DeleteRecords),
		broker.Serve(kmsg.InitProducerID, 0, 5, txnapi.InitProducerID),
		broker.Serve(kmsg.AddPartitionsToTxn, 0, 5, txnapi.AddPartitionsToTxn),
		broker.Serve(kmsg.AddOffsetsToTxn, 0, 4, txnapi.AddOffsetsToTxn),
		broker.Serve(kmsg.EndTxn, 0, 5, txnapi.EndTxn),
		broker.Serve(kmsg.WriteTxnMarkers, 1, 2, txnapi.WriteTxnMarkers),
		broker.Serve(kmsg.TxnOffsetCommit, 0, 6, txnapi.TxnOffsetCommit),
		broker.Serve(kmsg.DescribeTransactions, 0, 0, txnapi.DescribeTransactions),
		broker.Serve(kmsg.ListTransactions, 0, 2, txnapi.ListTransactions),
		broker.Serve(kmsg.OffsetForLeaderEpoch, 2, 4, recordapi.OffsetForLeaderEpoch),
		broker.Serve(kmsg.DescribeACLs, 1, 3, adminapi.DescribeACLs),
		broker.Serve(kmsg.CreateACLs, 1, 3, adminapi.CreateACLs),
		broker.Serve(kmsg.DeleteACLs, 1, 3, adminapi.DeleteACLs),
		broker.Serve(kmsg.DescribeConfigs, 1, 4, adminapi.DescribeConfigs),
		broker.Serve(kmsg.AlterConfigs, 0, 2, adminapi.AlterConfigs),
		broker.Serve(kmsg.AlterReplicaLogDirs, 1, 2, recordapi.AlterReplicaLogDirs),
		broker.Serve(kmsg.DescribeLogDirs, 1, 5, recordapi.DescribeLogDirs),
		broker.Serve(kmsg.CreatePartitions, 0, 3, adminapi.CreatePartitions),
		broker.Serve(kmsg.DeleteGroups, 0, 3, groupapi.DeleteGroups),
		broker.Serve(kmsg.ElectLeaders, 0, 2, adminapi.ElectLeaders),
		broker.Serve(kmsg.IncrementalAlterConfigs, 0, 1, adminapi.IncrementalAlterConfigs),
		broker.Serve(kmsg.AlterPartitionAssignments, 0, 1, adminapi.AlterPartitionReassignments),
		broker.Serve(kmsg.ListPartitionReassignments, 0, 0, adminapi.ListPartitionReassignments),
		broker.Serve(kmsg.OffsetDelete, 0, 0, groupapi.OffsetDelete),
		broker.Serve(kmsg.DescribeClientQuotas, 0, 1, adminapi.DescribeClientQuotas),
		broker.Serve(kmsg.AlterClientQuotas, 0, 1, adminapi.AlterClientQuotas),
		broker.Serve(kmsg.DescribeQuorum, 0, 2, adminapi.DescribeQuorum),
		broker.Serve(kmsg.UpdateFeatures, 0, 2, adminapi.UpdateFeatures),
		broker.Serve(kmsg.CreateDelegationToken, 1, 3, adminapi.CreateDelegationToken),
		broker.Serve(kmsg.RenewDelegationToken, 1, 2, adminapi.RenewDelegationToken),
		broker.Serve(kmsg.ExpireDelegationToken, 1, 2, adminapi.ExpireDelegationToken),
		broker.Serve(kmsg.DescribeDelegationToken, 1, 3, adminapi.DescribeDelegationToken),
		broker.Serve(kmsg.DescribeUserSCRAMCredentials, 0, 0, adminapi.DescribeUserScramCredentials),
		broker.Serve(kmsg.AlterUserSCRAMCredentials, 0, 0, adminapi.AlterUserScramCredentials),
		broker.Serve(kmsg.DescribeCluster, 0, 2, adminapi.DescribeCluster),
		broker.Serve(kmsg.DescribeProducers, 0, 0, recordapi.DescribeProducers),
		broker.Serve(kmsg.UnregisterBroker, 0, 0, adminapi.UnregisterBroker),
		broker.Serve(kmsg.AddRaftVoter, 0, 1, adminapi.AddRaftVoter),
		broker.Serve(kmsg.RemoveRaftVoter, 0, 0, adminapi.RemoveRaftVoter),
		broker.Serve(kmsg.UnregisterController, 0, 0, adminapi.UnregisterController),
		broker.Serve(kmsg.ConsumerGroupHeartbeat, 0, 1, groupapi.ConsumerGroupHeartbeat),
		broker.Serve(kmsg.ConsumerGroupDescribe, 0, 1, groupapi.ConsumerGroupDescribe),
		broker.Serve(kmsg.ListConfigResources, 0, 1, adminapi.ListConfigResources),
		broker.Serve(kmsg.DescribeTopicPartitions, 0, 0, adminapi.DescribeTopicPartitions),
		broker.Serve(kmsg.ShareGroupHeartbeat, 1, 1, shareapi.ShareGroupHeartbeat),
		broker.Serve(kmsg.ShareGroupDescribe, 1, 1, shareapi.ShareGroupDescribe),
		broker.Serve(kmsg.ShareFetch, 1, 2, shareapi.ShareFetch),
		broker.Serve(kmsg.ShareAcknowledge, 1, 2, shareapi.ShareAcknowledge),
		broker.Serve(kmsg.InitializeShareGroupState, 0, 0, shareapi.InitializeShareGroupState),
		broker.Serve(kmsg.ReadShareGroupState, 0, 0, shareapi.ReadShareGroupState),
		broker.Serve(kmsg.WriteShareGroupState, 0, 1, shareapi.WriteShareGroupState),
		broker.Serve(kmsg.DeleteShareGroupState, 0, 0, shareapi.DeleteShareGroupState),
		broker.Serve(kmsg.ReadShareGroupStateSummary, 0, 1, shareapi.ReadShareGroupStateSummary),
		broker.Serve(kmsg.StreamsGroupHeartbeat, 0, 1, groupapi.StreamsGroupHeartbeat),
		broker.Serve(kmsg.StreamsGroupDescribe, 0, 1, groupapi.StreamsGroupDescribe),
		broker.Serve(kmsg.StreamsGroupTopologyDescriptionUpdate, 0, 0, groupapi.StreamsGroupTopologyDescriptionUpdate),
		broker.Serve(kmsg.DescribeShareGroupOffsets, 0, 1, shareapi.DescribeShareGroupOffsets),
		broker.Serve(kmsg.AlterShareGroupOffsets, 0, 0, shareapi.AlterShareGroupOffsets),
		broker.Serve(kmsg.DeleteShareGroupOffsets, 0, 0, shareapi.DeleteShareGroupOffsets),
	}
	slices.SortFunc(all, func(a, b broker.API) int { return cmp.Compare(a.Key, b.Key) })
	return all
}

// Keys returns the API keys that brokers serve.
func Keys() []kmsg.Key {
	return lists.Map(apis(nil), func(a broker.API) kmsg.Key { return a.Key })
}
