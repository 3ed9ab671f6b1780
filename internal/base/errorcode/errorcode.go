// Package errorcode knows Kafka's error codes by their names in Kafka 4.4. The oldest kerr that
// minikafka supports lacks the newest codes, and has a name that Kafka has replaced.
package errorcode

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
)

// highest is the highest error code of Kafka 4.4.
const highest = 136

// corrections are the names that kerr may not have.
var corrections = map[int16]string{
	6:   "NOT_LEADER_OR_FOLLOWER",
	130: "STREAMS_INVALID_TOPOLOGY",
	131: "STREAMS_INVALID_TOPOLOGY_EPOCH",
	132: "STREAMS_TOPOLOGY_FENCED",
	133: "SHARE_SESSION_LIMIT_REACHED",
	134: "GROUP_DELETION_FAILED",
	135: "STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED",
	136: "CONTROLLER_ID_NOT_REGISTERED",
}

// Name returns the name of a code. For an unknown code it returns a text such as "error 999".
func Name(code int16) string {
	if name := corrections[code]; name != "" {
		return name
	}
	if e := kerr.TypedErrorForCode(code); e != nil && e.Code == code {
		return e.Message
	}
	return fmt.Sprintf("error %d", code)
}

// Named finds a code by its current or former name.
func Named(name string) (code int16, found bool) {
	if name == "NOT_LEADER_FOR_PARTITION" { // Kafka 2.6 has renamed it.
		return kerr.NotLeaderForPartition.Code, true
	}
	for code := int16(-1); code <= highest; code++ {
		if code != 0 && Name(code) == name {
			return code, true
		}
	}
	return 0, false
}

// Err is kerr.ErrorForCode for errors that users may see. The error has the current name in its text, and is or wraps kerr's.
func Err(code int16) error {
	if corrections[code] == "" {
		return kerr.ErrorForCode(code)
	}
	return correctedError(code)
}

type correctedError int16

func (e correctedError) Error() string {
	code := int16(e)
	if known := kerr.TypedErrorForCode(code); known.Code == code {
		return Name(code) + ": " + known.Description
	}
	return Name(code)
}

func (e correctedError) Unwrap() error { return kerr.ErrorForCode(int16(e)) }
