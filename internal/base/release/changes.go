package release

import "github.com/twmb/franz-go/pkg/kmsg"

const (
	metadataVersion    = "metadata.version"
	kraftVersion       = "kraft.version"
	transactionVersion = "transaction.version"
	groupVersion       = "group.version"
	elrVersion         = "eligible.leader.replicas.version"
	shareVersion       = "share.version"
	streamsVersion     = "streams.version"
)

// changes lists what each release has changed since the one before it. The numbers are those of the classes
// ApiKeys, MetadataVersion and Feature in its jars, without unstable versions, and without requests that minikafka
// does not serve. Releases before 3.3 are those with ZooKeeper, which have no features.
var changes = []Release{
	{
		Name: "2.1",
		requests: requests{
			kmsg.Produce: 7, kmsg.Fetch: 10, kmsg.ListOffsets: 4, kmsg.Metadata: 7, kmsg.OffsetCommit: 6, kmsg.OffsetFetch: 5,
			kmsg.FindCoordinator: 2, kmsg.JoinGroup: 3, kmsg.Heartbeat: 2, kmsg.LeaveGroup: 2, kmsg.SyncGroup: 2,
			kmsg.DescribeGroups: 2, kmsg.ListGroups: 2, kmsg.SASLHandshake: 1, kmsg.ApiVersions: 2, kmsg.CreateTopics: 3,
			kmsg.DeleteTopics: 3, kmsg.DeleteRecords: 1, kmsg.InitProducerID: 1, kmsg.OffsetForLeaderEpoch: 2,
			kmsg.AddPartitionsToTxn: 1, kmsg.AddOffsetsToTxn: 1, kmsg.EndTxn: 1, kmsg.WriteTxnMarkers: 0,
			kmsg.TxnOffsetCommit: 2, kmsg.DescribeACLs: 1, kmsg.CreateACLs: 1, kmsg.DeleteACLs: 1, kmsg.DescribeConfigs: 2,
			kmsg.AlterConfigs: 1, kmsg.AlterReplicaLogDirs: 1, kmsg.DescribeLogDirs: 1, kmsg.SASLAuthenticate: 0,
			kmsg.CreatePartitions: 1, kmsg.CreateDelegationToken: 1, kmsg.RenewDelegationToken: 1,
			kmsg.ExpireDelegationToken: 1, kmsg.DescribeDelegationToken: 1, kmsg.DeleteGroups: 1,
		},
	},
	{
		Name:     "2.2",
		requests: requests{kmsg.ListOffsets: 5, kmsg.JoinGroup: 4, kmsg.SASLAuthenticate: 1, kmsg.ElectLeaders: 0},
	},
	{
		Name: "2.3",
		requests: requests{
			kmsg.Fetch: 11, kmsg.Metadata: 8, kmsg.OffsetCommit: 7, kmsg.JoinGroup: 5, kmsg.Heartbeat: 3, kmsg.SyncGroup: 3,
			kmsg.DescribeGroups: 3, kmsg.OffsetForLeaderEpoch: 3, kmsg.IncrementalAlterConfigs: 0,
		},
	},
	{
		Name: "2.4",
		requests: requests{
			kmsg.Produce: 8, kmsg.Metadata: 9, kmsg.OffsetCommit: 8, kmsg.OffsetFetch: 6, kmsg.FindCoordinator: 3,
			kmsg.JoinGroup: 6, kmsg.Heartbeat: 4, kmsg.LeaveGroup: 4, kmsg.SyncGroup: 4, kmsg.DescribeGroups: 5,
			kmsg.ListGroups: 3, kmsg.ApiVersions: 3, kmsg.CreateTopics: 5, kmsg.DeleteTopics: 4, kmsg.InitProducerID: 2,
			kmsg.CreateDelegationToken: 2, kmsg.DeleteGroups: 2, kmsg.ElectLeaders: 2, kmsg.IncrementalAlterConfigs: 1,
			kmsg.AlterPartitionAssignments: 0, kmsg.ListPartitionReassignments: 0, kmsg.OffsetDelete: 0,
		},
	},
	{
		Name: "2.5",
		requests: requests{
			kmsg.OffsetFetch: 7, kmsg.JoinGroup: 7, kmsg.SyncGroup: 5, kmsg.InitProducerID: 3, kmsg.TxnOffsetCommit: 3,
			kmsg.DescribeACLs: 2, kmsg.CreateACLs: 2, kmsg.DeleteACLs: 2, kmsg.SASLAuthenticate: 2, kmsg.CreatePartitions: 2,
			kmsg.RenewDelegationToken: 2, kmsg.ExpireDelegationToken: 2, kmsg.DescribeDelegationToken: 2,
		},
	},
	{
		Name: "2.6",
		requests: requests{
			kmsg.ListGroups: 4, kmsg.DeleteRecords: 2, kmsg.DescribeConfigs: 3, kmsg.DescribeLogDirs: 2,
			kmsg.DescribeClientQuotas: 0, kmsg.AlterClientQuotas: 0,
		},
	},
	{
		Name: "2.7",
		requests: requests{
			kmsg.Fetch: 12, kmsg.CreateTopics: 6, kmsg.DeleteTopics: 5, kmsg.InitProducerID: 4, kmsg.AddPartitionsToTxn: 2,
			kmsg.AddOffsetsToTxn: 2, kmsg.EndTxn: 2, kmsg.CreatePartitions: 3, kmsg.DescribeUserSCRAMCredentials: 0,
			kmsg.AlterUserSCRAMCredentials: 0, kmsg.UpdateFeatures: 0,
		},
	},
	{
		Name: "2.8",
		requests: requests{
			kmsg.Produce: 9, kmsg.ListOffsets: 6, kmsg.Metadata: 11, kmsg.CreateTopics: 7, kmsg.DeleteTopics: 6,
			kmsg.OffsetForLeaderEpoch: 4, kmsg.AddPartitionsToTxn: 3, kmsg.AddOffsetsToTxn: 3, kmsg.EndTxn: 3,
			kmsg.WriteTxnMarkers: 1, kmsg.DescribeConfigs: 4, kmsg.AlterConfigs: 2, kmsg.AlterReplicaLogDirs: 2,
			kmsg.DescribeClientQuotas: 1, kmsg.AlterClientQuotas: 1, kmsg.DescribeCluster: 0, kmsg.DescribeProducers: 0,
		},
	},
	{
		Name: "3.0",
		requests: requests{
			kmsg.ListOffsets: 7, kmsg.OffsetFetch: 8, kmsg.FindCoordinator: 4, kmsg.DescribeTransactions: 0,
			kmsg.ListTransactions: 0,
		},
	},
	{
		Name:     "3.1",
		requests: requests{kmsg.Fetch: 13, kmsg.Metadata: 12},
	},
	{
		Name:     "3.2",
		requests: requests{kmsg.JoinGroup: 9, kmsg.LeaveGroup: 5, kmsg.DescribeLogDirs: 3},
	},
	{
		Name:     "3.3",
		Features: map[string]Feature{metadataVersion: {1, 7, 7}},
		requests: requests{
			kmsg.DescribeACLs: 3, kmsg.CreateACLs: 3, kmsg.DeleteACLs: 3, kmsg.DescribeLogDirs: 4, kmsg.CreateDelegationToken: 3,
			kmsg.DescribeDelegationToken: 3, kmsg.DescribeQuorum: 1, kmsg.UpdateFeatures: 1, kmsg.UnregisterBroker: 0,
		},
	},
	{
		Name:     "3.4",
		Features: map[string]Feature{metadataVersion: {1, 8, 8}},
	},
	{
		Name:     "3.5",
		Features: map[string]Feature{metadataVersion: {1, 11, 11}},
		requests: requests{kmsg.Fetch: 15, kmsg.ListOffsets: 8},
	},
	{
		Name:     "3.6",
		Features: map[string]Feature{metadataVersion: {1, 14, 14}},
		requests: requests{kmsg.AddPartitionsToTxn: 4},
	},
	{
		Name:     "3.7",
		Features: map[string]Feature{metadataVersion: {1, 19, 19}},
		requests: requests{
			kmsg.Produce: 10, kmsg.Fetch: 16, kmsg.OffsetCommit: 9, kmsg.OffsetFetch: 9, kmsg.DescribeCluster: 1,
			kmsg.ConsumerGroupHeartbeat: 0, kmsg.ListConfigResources: 0,
		},
	},
	{
		Name:     "3.8",
		Features: map[string]Feature{metadataVersion: {1, 20, 20}},
		requests: requests{
			kmsg.Produce: 11, kmsg.FindCoordinator: 5, kmsg.ListGroups: 5, kmsg.InitProducerID: 5, kmsg.AddPartitionsToTxn: 5,
			kmsg.AddOffsetsToTxn: 4, kmsg.EndTxn: 4, kmsg.TxnOffsetCommit: 4, kmsg.ListTransactions: 1,
			kmsg.ConsumerGroupDescribe: 0, kmsg.DescribeTopicPartitions: 0,
		},
	},
	{
		Name:     "3.9",
		Features: map[string]Feature{metadataVersion: {1, 21, 21}, kraftVersion: {0, 1, 1}},
		requests: requests{
			kmsg.Fetch: 17, kmsg.ListOffsets: 9, kmsg.FindCoordinator: 6, kmsg.ApiVersions: 4, kmsg.DescribeQuorum: 2,
			kmsg.AddRaftVoter: 0, kmsg.RemoveRaftVoter: 0,
		},
	},
	{
		Name:     "4.0",
		Features: map[string]Feature{metadataVersion: {7, 25, 25}, transactionVersion: {0, 2, 2}, groupVersion: {0, 1, 1}, elrVersion: {0, 1, 0}},
		requests: requests{
			kmsg.Produce: 12, kmsg.ListOffsets: 10, kmsg.Metadata: 13, kmsg.DescribeGroups: 6, kmsg.EndTxn: 5,
			kmsg.TxnOffsetCommit: 5, kmsg.UpdateFeatures: 2, kmsg.DescribeCluster: 2, kmsg.ConsumerGroupHeartbeat: 1,
			kmsg.ConsumerGroupDescribe: 1,
		},
	},
	{
		Name:     "4.1",
		Features: map[string]Feature{metadataVersion: {7, 27, 27}, elrVersion: {0, 1, 1}, shareVersion: {0, 1, 0}},
		requests: requests{
			kmsg.Produce: 13, kmsg.Fetch: 18, kmsg.AlterPartitionAssignments: 1, kmsg.ListTransactions: 2,
			kmsg.ListConfigResources: 1, kmsg.ShareGroupHeartbeat: 1, kmsg.ShareGroupDescribe: 1, kmsg.ShareFetch: 1,
			kmsg.ShareAcknowledge: 1, kmsg.InitializeShareGroupState: 0, kmsg.ReadShareGroupState: 0,
			kmsg.WriteShareGroupState: 0, kmsg.DeleteShareGroupState: 0, kmsg.ReadShareGroupStateSummary: 0,
			kmsg.DescribeShareGroupOffsets: 0, kmsg.AlterShareGroupOffsets: 0, kmsg.DeleteShareGroupOffsets: 0,
		},
	},
	{
		Name:     "4.2",
		Features: map[string]Feature{metadataVersion: {7, 29, 29}, shareVersion: {0, 1, 1}, streamsVersion: {0, 1, 1}},
		requests: requests{
			kmsg.ListOffsets: 11, kmsg.OffsetCommit: 10, kmsg.OffsetFetch: 10, kmsg.WriteTxnMarkers: 2, kmsg.ShareFetch: 2,
			kmsg.ShareAcknowledge: 2, kmsg.AddRaftVoter: 1, kmsg.WriteShareGroupState: 1, kmsg.ReadShareGroupStateSummary: 1,
			kmsg.StreamsGroupHeartbeat: 0, kmsg.StreamsGroupDescribe: 0, kmsg.DescribeShareGroupOffsets: 1,
		},
	},
	{
		Name:     "4.3",
		Features: map[string]Feature{metadataVersion: {7, 30, 30}},
		requests: requests{kmsg.DescribeLogDirs: 5},
	},
	{
		Name:     "4.4",
		Features: map[string]Feature{metadataVersion: {7, 33, 33}, shareVersion: {0, 2, 2}},
		requests: requests{
			kmsg.ApiVersions: 5, kmsg.TxnOffsetCommit: 6, kmsg.DeleteGroups: 3, kmsg.StreamsGroupHeartbeat: 1,
			kmsg.StreamsGroupDescribe: 1, kmsg.StreamsGroupTopologyDescriptionUpdate: 0, kmsg.UnregisterController: 0,
		},
	},
}
