package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// AppendResponse appends the length, the header and the body of a response. It cuts error messages in resp that are
// too long for a string of the protocol. It returns ErrTooLarge, and dst unchanged, if the length does not fit into
// 32 bits, or if kmsg refuses another field as too long.
func AppendResponse(dst []byte, correlationID int32, resp kmsg.Response) ([]byte, error) {
	start := len(dst)
	dst = slices.Grow(dst, 9+recordBytes(resp))
	dst = append(dst, 0, 0, 0, 0)
	dst = binary.BigEndian.AppendUint32(dst, uint32(correlationID))
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) { // clients read that one before they know the broker's versions
		dst = append(dst, 0)
	}
	whole := resp.AppendTo(dst) // It returns nil if a field is too long.
	if whole == nil && cutMessages(reflect.Indirect(reflect.ValueOf(resp))) {
		whole = resp.AppendTo(dst)
	}
	if whole == nil {
		return dst[:start], fmt.Errorf("%w: a field of the response to %s", ErrTooLarge, kmsg.NameForKey(resp.Key()))
	}
	dst = whole
	size := len(dst) - start - 4
	if size > math.MaxInt32 {
		return dst[:start], fmt.Errorf("%w: response of %d bytes", ErrTooLarge, size)
	}
	binary.BigEndian.PutUint32(dst[start:], uint32(size))
	return dst, nil
}

// cutMessages cuts the long error messages at all levels of a response, and reports whether there were any.
func cutMessages(entry reflect.Value) (cut bool) {
	for i := range entry.NumField() {
		field := entry.Field(i)
		if field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct {
			for j := range field.Len() {
				cut = cutMessages(field.Index(j)) || cut
			}
		}
		text := reflect.Indirect(field)
		if text.Kind() != reflect.String || text.Len() <= math.MaxInt16 || !isMessage(entry.Type().Field(i).Name) {
			continue
		}
		const ellipsis = "..."
		short := strings.ToValidUTF8(text.String()[:math.MaxInt16-len(ellipsis)], "") + ellipsis
		if field.Kind() == reflect.Pointer {
			field.Set(reflect.ValueOf(&short)) // Other responses may share the old string.
		} else {
			field.SetString(short)
		}
		cut = true
	}
	return cut
}

// isMessage reports whether a field of kmsg is a text for people.
func isMessage(field string) bool {
	return strings.HasSuffix(field, "Message") || field == "StatusDetail"
}

// recordBytes estimates the length of a Fetch response, so that its records are copied
// only once.
func recordBytes(resp kmsg.Response) int {
	fetch, ok := resp.(*kmsg.FetchResponse)
	if !ok {
		return 0
	}
	size := 64
	for i := range fetch.Topics {
		t := &fetch.Topics[i]
		size += 32 + len(t.Topic)
		for j := range t.Partitions {
			p := &t.Partitions[j]
			size += 64 + 16*len(p.AbortedTransactions) + len(p.RecordBatches)
		}
	}
	return size
}
