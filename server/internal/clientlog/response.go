package clientlog

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"reflect"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/election"
	"github.com/minikafka/minikafka/internal/base/errorcode"
)

// Response returns the fields that describe the response to a request in the log: its errors, and what can keep a client
// waiting without an error.
func Response(m *election.Image, q kmsg.Request, resp kmsg.Response) []slog.Attr {
	line := errorsOf(m, resp).appendTo(nil, "errors")
	switch resp := resp.(type) {
	case *kmsg.MetadataResponse:
		var addresses list
		for _, b := range resp.Brokers {
			addresses.add(net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
		}
		return addresses.appendTo(line, "advertised")
	case *kmsg.FetchResponse:
		fetch, is := q.(*kmsg.FetchRequest)
		return append(line, fetched(m, resp, is && fetch.IsolationLevel == readCommitted)...)
	}
	return line
}

// fetched shows how much a consumer has got, and where an open transaction stops it.
func fetched(m *election.Image, resp *kmsg.FetchResponse, onlyCommitted bool) []slog.Attr {
	var open list
	bytes := 0
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			p := &t.Partitions[i]
			bytes += len(p.RecordBatches)
			if onlyCommitted && p.LastStableOffset >= 0 && p.LastStableOffset < p.HighWatermark {
				open.add(position(topicName(m, t.Topic, t.TopicID), p.Partition, p.LastStableOffset))
			}
		}
	}
	return open.appendTo([]slog.Attr{slog.Int("recordBytes", bytes)}, "openTransaction")
}

// errorsOf lists each error of a response once, with its first place, so that a frequent error does not hide a rare one.
func errorsOf(m *election.Image, resp kmsg.Response) *list {
	var codes []int16
	var places []string // for each code
	counts := map[int16]int{}
	walk(resp, func(path []reflect.Value, name string, field reflect.Value) {
		if !strings.HasSuffix(name, "ErrorCode") || field.Int() == 0 {
			return
		}
		code := int16(field.Int())
		if counts[code] == 0 {
			codes = append(codes, code)
			places = append(places, place(m, path))
		}
		counts[code]++
	})
	var all list
	for i, code := range codes {
		switch name := errorcode.Name(code); {
		case places[i] == "":
			all.add(name)
		case counts[code] == 1:
			all.add(name + " for " + places[i])
		default:
			all.add(fmt.Sprintf("%s for %s and %d more", name, places[i], counts[code]-1))
		}
	}
	return &all
}

// place names what an entry of a response is about, such as "orders/0". It returns "" for the whole response.
func place(m *election.Image, path []reflect.Value) (name string) {
	for _, entry := range path[1:] {
		for _, field := range []string{"Group", "GroupID", "TransactionalID", "ResourceName", "TopicID", "Topic"} {
			name = cmp.Or(nameIn(m, entry.FieldByName(field)), name)
		}
		if partition := entry.FieldByName("Partition"); partition.CanInt() {
			name += "/" + strconv.FormatInt(partition.Int(), 10)
		}
	}
	return name
}
