package control

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

func unpackAll(packed []byte) (all []Found, err error) {
	err = Unpack(packed, func(r Found) { all = append(all, r) })
	return all, err
}

var packedSample = []Found{
	{Record: cluster.Record{Timestamp: time.UnixMilli(-1)}},
	{Record: cluster.Record{Partition: 7, Offset: 1 << 40, Timestamp: time.UnixMilli(1 << 60), Key: []byte{}, Value: []byte{}}, Transaction: Open},
	{Record: cluster.Record{
		Timestamp: time.UnixMilli(0), Key: []byte("k"), Value: []byte("\x00\xff\n"),
		Headers: []cluster.Header{{Key: "null"}, {Value: []byte{}}, {Key: "h", Value: []byte("v")}},
	}},
}

func TestPackedRecordsKeepNullAndEmptyApart(t *testing.T) {
	t.Parallel()
	packed := pack(packedSample)
	if got, err := unpackAll(packed); err != nil || !reflect.DeepEqual(got, packedSample) {
		t.Errorf("got %v, %v, want %v", got, err, packedSample)
	}
	if got, err := unpackAll(packed[:len(packed)-1]); err == nil || len(got) != 2 {
		t.Errorf("without the last byte: %v, %v", got, err)
	}
}

func TestPackedRecordsOfARequest(t *testing.T) {
	t.Parallel()
	ofSize := func(size int) Request {
		const overhead = 10
		r := cluster.Record{Timestamp: time.UnixMilli(0), Value: make([]byte, size-overhead)}
		return Request{}.WithPacked(AppendPacked(nil, &Found{Record: r}))
	}
	for name, test := range map[string]struct {
		req     Request
		records int
	}{
		"several":           {Request{}.WithPacked(pack(packedSample)), len(packedSample)},
		"the largest":       {ofSize(MaxPackedBytes), 1},
		"too large":         {ofSize(MaxPackedBytes + 1), 0},
		"a negative length": {Request{PackedBytes: -2}, 0},
		"missing":           {Request{PackedBytes: 7}, 0},
		"incomplete":        {Request{}.WithPacked(pack(packedSample)[:9]), 0},
	} {
		var conn bytes.Buffer
		if err := writeRequest(&conn, test.req); err != nil {
			t.Fatal(err)
		}
		if got, err := decodeRequest(&conn, growTo(2*MaxPackedBytes)); len(got.Records) != test.records || (err == nil) != (test.records > 0) {
			t.Errorf("%s: got %d records and %v, want %d", name, len(got.Records), err, test.records)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(pack(packedSample))
	f.Fuzz(func(t *testing.T, packed []byte) {
		records, _ := unpackAll(packed)
		if again, err := unpackAll(pack(records)); err != nil || !reflect.DeepEqual(again, records) {
			t.Errorf("%v came back as %v, %v", records, again, err)
		}
	})
}
