package broker

import "math"

// These are all operations that a kind of resource supports, as responses list them: a bit for each AclOperation
// (AclEntry.supportedOperations). Handlers respond with the whole set. If the cluster has an authorizer, package acls
// then removes the operations that the client may not perform.
const (
	ClusterOperations = 8096
	TopicOperations   = 3576
	// GroupOperations are READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS.
	GroupOperations = 1<<3 | 1<<6 | 1<<8 | 1<<10 | 1<<11
	// NoOperations is the answer to clients that did not ask.
	NoOperations = math.MinInt32
)
