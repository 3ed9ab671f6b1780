package control

import (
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

func FuzzUnpack(f *testing.F) {
	f.Add(pack(packedSample))
	f.Fuzz(func(t *testing.T, packed []byte) {
		records, _ := unpackAll(packed)
		if again, err := unpackAll(pack(records)); err != nil || !reflect.DeepEqual(again, records) {
			t.Errorf("%v came back as %v, %v", records, again, err)
		}
	})
}
