package advice_test

import (
	"testing"

	"github.com/minikafka/minikafka/internal/audit/advice"
)

func TestOnlyRecordsThatACloseHasFailedLackAFlush(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"placing the order: client closed":                                       true,
		"org.apache.kafka.common.KafkaException: Producer is closed forcefully.": true,
		"Producing messages failed. Connection pool is closed.":                  true,
		"produce failed 1 times. Client closed while retrying produce.":          true,
		"Cannot read properties of null (reading 'brokers')":                     true,

		// These sends have begun after the close.
		"kafka: message received by producer in process of shutting down":                          false,
		"io: read/write on closed pipe":                                                            false,
		"java.lang.IllegalStateException: Cannot perform operation after producer has been closed": false,
		"The producer is disconnected":                                                             false,
		"Client is closed.":                                                                        false,

		// These have other causes.
		`KafkaError{code=_PURGE_QUEUE,val=-152,str="Local: Purged in queue"}`: false,
		"Producing messages failed. Connection closed":                        false,
		"Cannot read properties of null (reading 'price')":                    false,
		"redis: client is closed":                                             false,
		"context canceled":                                                    false,
	} {
		if got := advice.LacksFlush(text); got != want {
			t.Errorf("LacksFlush(%q) is %v", text, got)
		}
	}
}
