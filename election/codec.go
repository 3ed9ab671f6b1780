package election

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
)

// entryVersion is the first byte of every entry of the controller's log.
const entryVersion = 1

var errEntry = errors.New("election: unreadable entry in the controller's log")

// commandTypes are all types of commands. A type's position is its number in the
// log, so new types go to the end.
var commandTypes = []reflect.Type{
	reflect.TypeFor[claim](),
	reflect.TypeFor[registerBroker](),
	reflect.TypeFor[unfenceBroker](),
	reflect.TypeFor[fenceBroker](),
	reflect.TypeFor[beginShutdown](),
	reflect.TypeFor[electPeriodically](),
	reflect.TypeFor[CreateTopics](),
	reflect.TypeFor[DeleteTopics](),
	reflect.TypeFor[CreatePartitions](),
	reflect.TypeFor[AlterConfigs](),
	reflect.TypeFor[ElectLeaders](),
	reflect.TypeFor[AlterReassignments](),
	reflect.TypeFor[AllocateProducerIDs](),
	reflect.TypeFor[AlterPartition](),
	reflect.TypeFor[ReportOffline](),
	reflect.TypeFor[UpdateFeatures](),
	reflect.TypeFor[UnregisterBroker](),
	reflect.TypeFor[AlterCredentials](),
	reflect.TypeFor[SetToken](),
	reflect.TypeFor[CreateACLs](),
	reflect.TypeFor[DeleteACLs](),
	reflect.TypeFor[AlterQuotas](),
	reflect.TypeFor[reopen](),
}

// encode makes a log entry: version, type, proposal id, and the command as JSON.
func encode(proposal uint64, cmd Command) ([]byte, error) {
	kind := slices.Index(commandTypes, reflect.TypeOf(cmd).Elem())
	if kind < 0 {
		panic(fmt.Sprintf("election: %T is missing in commandTypes", cmd))
	}
	body, err := json.Marshal(cmd)
	if err != nil {
		return nil, err
	}
	b := binary.BigEndian.AppendUint64([]byte{entryVersion, byte(kind)}, proposal)
	return append(b, body...), nil
}

func decode(b []byte) (proposal uint64, cmd Command, err error) {
	if len(b) < 10 || b[0] != entryVersion || int(b[1]) >= len(commandTypes) {
		return 0, nil, errEntry
	}
	cmd = reflect.New(commandTypes[b[1]]).Interface().(Command)
	if err := json.Unmarshal(b[10:], cmd); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", errEntry, err)
	}
	return binary.BigEndian.Uint64(b[2:]), cmd, nil
}
