package broker

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/protocol/configs"
)

// Loggers are the levels of a broker's loggers, which DescribeConfigs returns and
// IncrementalAlterConfigs sets (KIP-412). They have no effect: the broker logs to the
// slog.Logger that it was given. Like Kafka's they are lost with the process. The zero
// value has the default levels.
type Loggers struct {
	mu  sync.Mutex
	set map[string]string // guarded by mu; use levels
}

// rootLogger is the logger that the others inherit from.
const rootLogger = "root"

var logLevels = []string{"DEBUG", "ERROR", "FATAL", "INFO", "TRACE", "WARN"}

// levels returns the level of each logger. It is called with l.mu.
func (l *Loggers) levels() map[string]string {
	if l.set == nil {
		l.set = map[string]string{rootLogger: "INFO", "kafka": "INFO", "org.apache.kafka": "INFO"}
	}
	return l.set
}

// Describe returns the levels, sorted by logger.
func (l *Loggers) Describe() []configs.Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	var entries []configs.Entry
	for _, name := range slices.Sorted(maps.Keys(l.levels())) {
		level := l.levels()[name]
		entries = append(entries, configs.Entry{Name: name, Value: &level, Source: configs.FromLogger})
	}
	return entries
}

// Alter sets levels, all or none (RuntimeLoggerManager). A logger whose level is deleted
// gets the root logger's.
func (l *Loggers) Alter(changes []election.ConfigChange, validateOnly bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range changes {
		if err := l.check(c); err != nil {
			return err
		}
	}
	if validateOnly {
		return nil
	}
	for _, c := range changes {
		if c.Op == election.OpDelete {
			l.levels()[c.Name] = l.levels()[rootLogger]
		} else {
			l.levels()[c.Name] = *c.Value
		}
	}
	return nil
}

func (l *Loggers) check(c election.ConfigChange) error {
	invalid := func(format string, args ...any) error {
		return Refuse(election.ErrInvalidRequest, fmt.Sprintf(format, args...))
	}
	switch c.Op {
	case election.OpSet, election.OpDelete:
	case election.OpAppend:
		return invalid("APPEND operation is not allowed for the BROKER_LOGGER resource")
	case election.OpSubtract:
		return invalid("SUBTRACT operation is not allowed for the BROKER_LOGGER resource")
	default:
		return invalid("Unknown operation type %d is not allowed for the BROKER_LOGGER resource", c.Op)
	}
	switch _, known := l.levels()[c.Name]; {
	case !known:
		return Refuse(election.ErrInvalidConfig, "Logger "+c.Name+" does not exist!")
	case c.Op == election.OpDelete && c.Name == rootLogger:
		return invalid("Removing the log level of the %s logger is not allowed", rootLogger)
	case c.Op == election.OpSet && !slices.Contains(logLevels, *c.Value):
		return Refuse(election.ErrInvalidConfig, fmt.Sprintf("Cannot set the log level of %s to %s as it is not a supported "+
			"log level. Valid log levels are %s", c.Name, *c.Value, strings.Join(logLevels, ", ")))
	}
	return nil
}
