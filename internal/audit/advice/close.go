package advice

import (
	"slices"
	"strings"
)

// closeErrors are the texts with which libraries fail the records that they still hold when they are closed. The other
// libraries flush, or report nothing, so that the records are lost. TestEarlyClose shows what each one does.
//
// The error of a send that begins after the close does not belong here, because a correct test may provoke it. Nor does
// librdkafka's "Purged in queue", which is also the result of a transaction that is aborted on purpose.
var closeErrors = []string{
	"client closed",                                      // franz-go
	"Producer is closed forcefully",                      // Java; the close of kafka-python 3 raises a timeout before it fails any record
	"Connection pool is closed.",                         // @platformatic/kafka
	"Client closed while retrying",                       // @platformatic/kafka
	"Cannot read properties of null (reading 'brokers')", // kafkajs, if the send was waiting for metadata
}

// LacksFlush reports whether the error of a send says that its producer was closed while it held the record. Tests in other
// languages pass on only the text.
func LacksFlush(sendError string) bool {
	return slices.ContainsFunc(closeErrors, func(text string) bool { return strings.Contains(sendError, text) })
}
