package basis

import (
	"math"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

// Finding is the basis of a finding. A finding that was read from JSON has the zero Finding.
type Finding struct {
	// Origins are where its records come from. Findings that describe the present, such as missing records, have none.
	Origins Origins
	// Replaced is the part of Origins that the finding no longer counts, because the calls of Sent decide those records.
	Replaced Origins
	// Identified is the number of its records that are reported under the ids of Sent.
	Identified int64
	// Promised has the first offsets of those among them that break the promise of a successful send: they are lost, or
	// have an equal copy.
	Promised []int64
	// Steps are those of its remedy.
	Steps advice.Remedy
	// Library is the client library for which the remedy is written, or "".
	Library string
	// Response is that of the request that it blames.
	Response Response
	// LastErrorCode is that of the last response that the first of the records has got.
	LastErrorCode int16
	// IsConnected is set for abandoned records whose client has a connection, or has just made one.
	IsConnected bool
	// Replicas are the brokers of that request's partition, or nil if they are not known.
	Replicas []int32
	// ExplainedBy is the kind of the finding from which missing or extra records have their cause and time, or "".
	ExplainedBy string
	// IsUnacknowledged is set if the records are lost because their sends had no error, although no broker had acknowledged
	// them, or no transaction had committed them.
	IsUnacknowledged bool
	// HadNoTopic is set if the records were sent with acks=0 to a topic or partition that did not exist.
	HadNoTopic bool
}

// Response is what a Produce request has got.
type Response struct {
	ErrorCode int16
	// Injected is set if a fault has caused the error.
	Injected bool
}

// NoResponse stands for the error code of a response that the client did not get.
const NoResponse int16 = math.MinInt16
