package main

import (
	"fmt"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// settings are lines as the audit's advice prints them. If there are any, the producer has only these and its library's
// defaults: see TestAdvice.
var settings = strings.FieldsFunc(os.Getenv("SETTINGS"), func(r rune) bool { return r == '\n' })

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

// assign sets the fields of a struct. In each setting, separator stands between the path of a field and its value.
func assign(config any, separator string) {
	for _, line := range settings {
		path, value, _ := strings.Cut(line, separator)
		field := reflect.ValueOf(config).Elem()
		for name := range strings.SplitSeq(path, ".") {
			field = field.FieldByName(name)
		}
		if field.Kind() == reflect.Bool {
			field.SetBool(value == "true")
		} else {
			field.SetInt(evaluate(value))
		}
	}
}

// franzSettings returns the options that the settings name. "no" before one removes it.
func franzSettings() (opts []kgo.Opt) {
	var calls []string
	for _, line := range settings {
		call, removes := strings.CutPrefix(line, "no ")
		name, _, _ := strings.Cut(call, "(")
		calls = slices.DeleteFunc(calls, func(earlier string) bool { return strings.HasPrefix(earlier, name+"(") })
		if !removes {
			calls = append(calls, call)
		}
	}
	for _, call := range calls {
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
	case "kgo.RecordDeliveryTimeout":
		return kgo.RecordDeliveryTimeout(time.Duration(evaluate(argument)))
	}
	panic(fmt.Sprintf("unknown option %q", call))
}
