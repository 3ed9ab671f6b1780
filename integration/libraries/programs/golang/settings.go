package main

import (
	"fmt"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// settings are lines as the audit's advice prints them. If there are any, the client has only these and its library's
// defaults: see TestAdvice.
var settings = strings.FieldsFunc(os.Getenv("SETTINGS"), func(r rune) bool { return r == '\n' })

// skipsFlush closes the producer at the end of its input, in the quickest way that its library has: see TestEarlyClose.
var skipsFlush = os.Getenv("NO_FLUSH") != ""

// anyPartition lets the library choose the partition of each record.
var anyPartition = os.Getenv("ANY_PARTITION") != ""

// timestamp is that of a record: an hour ago if there are settings, and otherwise the library's choice.
func timestamp() time.Time {
	if len(settings) == 0 {
		return time.Time{}
	}
	return time.Now().Add(-time.Hour)
}

var constants = map[string]int64{
	"time.Millisecond": int64(time.Millisecond), "time.Second": int64(time.Second), "time.Minute": int64(time.Minute),
	"sarama.NoResponse": int64(sarama.NoResponse), "sarama.WaitForLocal": int64(sarama.WaitForLocal), "sarama.WaitForAll": int64(sarama.WaitForAll),
	"kafka.RequireNone": int64(kafka.RequireNone), "kafka.RequireOne": int64(kafka.RequireOne), "kafka.RequireAll": int64(kafka.RequireAll),
}

// evaluate returns the value of a product of numbers and constants.
func evaluate(expression string) int64 {
	product := int64(1)
	for factor := range strings.SplitSeq(expression, " * ") {
		n, err := strconv.ParseInt(factor, 10, 64)
		if constant, known := constants[factor]; known {
			n = constant
		} else if err != nil {
			panic(err)
		}
		product *= n
	}
	return product
}

// assign sets the fields of named structs. Each setting is an assignment, such as "config.Net.MaxOpenRequests = 1".
func assign(variables map[string]any) {
	for _, line := range settings {
		path, value, _ := strings.Cut(line, " = ")
		names := strings.Split(path, ".")
		field := reflect.ValueOf(variables[names[0]]).Elem()
		for _, name := range names[1:] {
			field = field.FieldByName(name)
		}
		if field.Kind() == reflect.Bool {
			field.SetBool(value == "true")
		} else {
			field.SetInt(evaluate(value))
		}
	}
}

// franzSettings returns the options that the settings name.
func franzSettings() (opts []kgo.Opt) {
	for _, call := range settings {
		opts = append(opts, franzOption(call))
	}
	return opts
}

func franzOption(call string) kgo.Opt {
	name, argument, _ := strings.Cut(strings.TrimSuffix(call, ")"), "(")
	switch name {
	case "kgo.RequiredAcks":
		all := map[string]kgo.Acks{"kgo.NoAck()": kgo.NoAck(), "kgo.LeaderAck()": kgo.LeaderAck(), "kgo.AllISRAcks()": kgo.AllISRAcks()}
		if acks, known := all[argument]; known {
			return kgo.RequiredAcks(acks)
		}
	case "kgo.DisableIdempotentWrite":
		return kgo.DisableIdempotentWrite()
	case "kgo.AlwaysRetryEOF":
		return kgo.AlwaysRetryEOF()
	case "kgo.MaxProduceRequestsInflightPerBroker":
		return kgo.MaxProduceRequestsInflightPerBroker(int(evaluate(argument)))
	case "kgo.RecordRetries":
		return kgo.RecordRetries(int(evaluate(argument)))
	case "kgo.RequestRetries":
		return kgo.RequestRetries(int(evaluate(argument)))
	case "kgo.UnknownTopicRetries":
		return kgo.UnknownTopicRetries(int(evaluate(argument)))
	default:
		return franzDuration(name, time.Duration(evaluate(argument)))
	}
	panic(fmt.Sprintf("unknown option %q", call))
}

func franzDuration(name string, d time.Duration) kgo.Opt {
	option, known := map[string]kgo.Opt{
		"kgo.ConnIdleTimeout":        kgo.ConnIdleTimeout(d),
		"kgo.DialTimeout":            kgo.DialTimeout(d),
		"kgo.ProduceRequestTimeout":  kgo.ProduceRequestTimeout(d),
		"kgo.ProducerLinger":         kgo.ProducerLinger(d),
		"kgo.RecordDeliveryTimeout":  kgo.RecordDeliveryTimeout(d),
		"kgo.RequestTimeoutOverhead": kgo.RequestTimeoutOverhead(d),
		"kgo.RetryTimeout":           kgo.RetryTimeout(d),
		"kgo.TransactionTimeout":     kgo.TransactionTimeout(d),
	}[name]
	if !known {
		panic(fmt.Sprintf("unknown option %q", name))
	}
	return option
}
