package faults_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka/internal/testkit/requests"
	"github.com/minikafka/minikafka/internal/testkit/seed"
	"github.com/minikafka/minikafka/server"
	"github.com/minikafka/minikafka/server/faults"
)

// scramble fills a request or a part of it with valid and invalid values.
func scramble(r *rand.Rand, v reflect.Value, depth int) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if name := v.Type().Field(i).Name; name != "Version" && name != "UnknownTags" {
				scramble(r, v.Field(i), depth+1)
			}
		}
	case reflect.Slice:
		n := r.IntN(4)
		if n == 3 {
			return // null
		}
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			scramble(r, v.Index(i), depth+1)
		}
	case reflect.Pointer:
		if r.IntN(3) > 0 {
			v.Set(reflect.New(v.Type().Elem()))
			scramble(r, v.Elem(), depth+1)
		}
	case reflect.Array:
		if r.IntN(2) == 0 {
			v.Index(0).SetUint(uint64(r.IntN(3)))
		}
	case reflect.String:
		v.SetString([]string{"", "a", "b", "orders"}[r.IntN(4)])
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(int64(r.IntN(4)) - 1)
	case reflect.Uint8:
		v.SetUint(uint64(r.IntN(3)))
	default:
	}
}

func randomFault(r *rand.Rand) faults.Fault {
	f := faults.Fault{
		Effect: []faults.Effect{faults.ErrorBeforeWork, faults.ErrorAfterWork, faults.Observe, faults.CutAnswer}[r.IntN(4)],
	}
	if f.Effect == faults.ErrorBeforeWork || f.Effect == faults.ErrorAfterWork {
		f.Error, f.TopLevel = codeError, r.IntN(6) == 0
	}
	some := func(s *string) {
		if r.IntN(3) == 0 {
			*s = []string{"a", "b", "orders"}[r.IntN(3)]
		}
	}
	some(&f.Topic)
	some(&f.Group)
	some(&f.TransactionalID)
	some(&f.Resource)
	for range r.IntN(3) {
		f.Partitions = append(f.Partitions, int32(r.IntN(3)))
	}
	return f
}

// TestRandomRequests sends all kinds of requests to all kinds of faults: answers are well
// formed, and requests do not change.
func TestRandomRequests(t *testing.T) {
	t.Parallel()
	r := seed.Rand(t)
	hits, served := 0, server.Keys()
	for range seed.Sample(20_000) {
		q := kmsg.RequestForKey(int16(served[r.IntN(len(served))]))
		q.SetVersion(int16(r.IntN(int(q.MaxVersion()) + 1)))
		scramble(r, reflect.ValueOf(q).Elem(), 0)
		before := q.AppendTo(nil)
		if err := q.ReadFrom(before); err != nil {
			t.Fatal(err)
		}
		s := faults.NewSet(served, func() { hits++ })
		what := fmt.Sprintf("%s %d %+v", kmsg.NameForKey(q.Key()), q.GetVersion(), q)
		for range 1 + r.IntN(3) {
			f := randomFault(r)
			what += fmt.Sprintf(" %+v", f)
			if _, err := s.Add(f); err != nil {
				t.Fatal(err)
			}
		}
		answer, _, err := s.Run(&faults.Request{Body: q}, working(new(int)))
		if err != nil && answer != nil || err == nil && answer == nil {
			t.Fatalf("%s: %v, %v", what, answer, err)
		}
		if answer != nil {
			if _, _, err := requests.Codes(answer); err != nil {
				t.Fatalf("%s: the answer is not well formed: %v", what, err)
			}
		}
		if !bytes.Equal(q.AppendTo(nil), before) {
			t.Fatalf("%s: the request has been changed to %+v", what, q)
		}
	}
	if hits < seed.Sample(1000) {
		t.Errorf("%d hits only", hits)
	}
}
