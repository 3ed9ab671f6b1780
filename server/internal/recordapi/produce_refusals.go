package recordapi

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/minikafka/minikafka/internal/audit/advice"
	"github.com/minikafka/minikafka/internal/base/errorcode"
	"github.com/minikafka/minikafka/internal/base/once"
	"github.com/minikafka/minikafka/log"
	"github.com/minikafka/minikafka/server/broker"
)

// warn tells the user and the audit of batches that no retry can deliver. The client only gets a code, or not even that.
func (p *producing) warn() {
	for i := range p.parts {
		part := &p.parts[i]
		if part.err == nil {
			continue
		}
		what, remedy := explain(part.err)
		if what == "" {
			continue
		}
		reason := part.err.Error()
		if invalid, is := errors.AsType[*log.ValidationError](part.err); is && len(invalid.Records) > 0 {
			reason = invalid.Records[0].Message
		}
		name := errorcode.Name(broker.ErrorCode(part.err))
		if !errors.Is(part.err, log.ErrMessageTooLarge) { // A correct client may split such a batch, and send it again.
			p.r.Broker.Config.Audit.Saw(advice.Setback{Kind: advice.Invalid, Topic: part.topic, What: fmt.Sprintf("%s: %.300q", name, reason)})
		}
		args := []any{"topic", part.topic, "error", name, "reason", reason}
		if errors.Is(part.err, log.ErrInvalidTimestamp) {
			args = append(args, "brokerTime", p.arrived.UTC().Format(time.RFC3339))
		}
		mistake := p.r.Key.Name()
		if what == unreadable { // There are many ways to encode a batch wrongly, and each gets a warning.
			mistake += once.WithoutNumbers(strings.ReplaceAll(reason, " "+part.topic+"-", " "))
		}
		about := []any{"host", p.r.Host, "request", p.r.Key.Name(), "version", p.r.Version}
		p.r.Broker.WarnOfClient(p.r.ClientID, mistake, what+", so it is refused, as Kafka does: "+remedy, append(about, args...)...)
	}
}

const unreadable = "a client's batch cannot be read"

// explain says what is wrong with a batch, and what to change. Both are empty if the error is not the client's mistake.
func explain(err error) (what, remedy string) {
	invalid, isInvalid := errors.AsType[*log.ValidationError](err)
	switch {
	case errors.Is(err, kerr.InvalidRequiredAcks):
		return "a client's batch has invalid acks", "set acks to 0, 1 or -1"
	case errors.Is(err, kerr.UnsupportedCompressionType):
		return "a client's batch uses zstd in a request that is too old for it", "set a newer protocol version in the client, or another compression"
	case !isInvalid:
		return "", ""
	case errors.Is(err, log.ErrMessageTooLarge):
		return "a client's batch is too large", "send less, or raise the topic's max.message.bytes or the brokers' message.max.bytes"
	case errors.Is(err, log.ErrRecordListTooLarge):
		return "a client's batch is larger than a segment", "send less, or raise the topic's segment.bytes"
	case errors.Is(err, log.ErrInvalidTimestamp):
		return "a client's batch has an invalid timestamp", "use the current time, which begins in the year 2000 in a synctest bubble, " +
			"or raise the brokers' log.message.timestamp.after.max.ms or log.message.timestamp.before.max.ms, " +
			"and before Kafka 4.0 also log.message.timestamp.difference.max.ms"
	case len(invalid.Records) > 0:
		return "a client's batch has an invalid record", "correct the record; in a compacted topic, each one needs a key"
	}
	return unreadable, "if you encode batches yourself, correct what the reason names, and write the numbers in a record as zigzag varints; " +
		"otherwise try another compression or another client"
}
