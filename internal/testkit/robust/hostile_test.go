package robust_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/minikafka/minikafka"
	"github.com/minikafka/minikafka/internal/testkit/rawclient"
	"github.com/minikafka/minikafka/internal/testkit/seed"
)

// target is the broker under attack.
type target struct {
	cluster *minikafka.Cluster
	addr    string
	rng     *rand.Rand
}

// TestHostileInput sends damaged requests and batches over TCP. Each must lead to an error or
// a closed connection, without disturbing other clients or leaking goroutines and files.
func TestHostileInput(t *testing.T) {
	before := measure(t)
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic(topic, 1), minikafka.Topic("target", 1))
	defer func() {
		c.Close()
		before.waitBack(t)
	}()
	other := startBystander(t, c)
	defer other.stop(t, c)
	other.check(t)
	for name, attack := range map[string]func(*testing.T, *target){
		"changed bodies": changedBodies, "corrupt batches": corruptBatches, "closed connections": connectAndClose,
	} {
		t.Run(name, func(t *testing.T) {
			attack(t, &target{c, c.Leader("target", 0).Addr(), seed.Rand(t)})
			other.check(t)
		})
	}
}

func dial(t *testing.T, c *minikafka.Cluster, addr string) net.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	conn, err := c.DialContext(ctx, "tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

// changedBodies sends requests with one to three changed bytes.
func changedBodies(t *testing.T, x *target) {
	for range 30 {
		for _, req := range samples() {
			w := rawclient.New(dial(t, x.cluster, x.addr), "hostile")
			b := w.Frame(req)
			body := b[len(b)-len(req.AppendTo(nil)):]
			for range 1 + x.rng.IntN(3) {
				body[x.rng.IntN(len(body))] = byte(x.rng.Uint32())
			}
			if err := w.Write(b); err != nil {
				t.Fatal(err)
			}
			if !blocks(req) {
				if _, err := w.ReadFrame(); err != nil && !errors.Is(err, rawclient.ErrClosed) {
					t.Fatalf("want a response or a closed connection after % x: %v", b, err)
				}
			}
			_ = w.Close()
		}
	}
}

// blocks reports whether a changed request may rightly wait, or have no response.
func blocks(req kmsg.Request) bool {
	switch kmsg.Key(req.Key()) {
	case kmsg.Produce, kmsg.Fetch, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.ShareFetch:
		return true
	default:
		return false
	}
}

// corruptBatches sends batches with a changed byte, once with the wrong checksum, which must
// be refused, and once with the right one.
func corruptBatches(t *testing.T, x *target) {
	w := rawclient.New(dial(t, x.cluster, x.addr), "hostile")
	defer w.Close()
	produce := func(batch []byte) int16 {
		t.Helper()
		resp, err := w.Request(produceRequest(batch))
		if err != nil {
			t.Fatalf("a batch of % x: %v", batch, err)
		}
		return resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
	}
	whole := rawclient.NewBatch("one", "two", "three").Bytes()
	for range 100 {
		b := bytes.Clone(whole)
		at := 21 + x.rng.IntN(len(b)-21) // what the checksum covers
		b[at] ^= byte(1 + x.rng.IntN(255))
		if produce(b) == 0 {
			t.Error("a batch with a wrong checksum was stored")
		}
		produce(rawclient.Seal(b))
	}
	for _, length := range []uint32{0, 1, 13, 14, 48, 0xffffffff, 0x7fffffff, 0x80000000} {
		b := bytes.Clone(whole)
		binary.BigEndian.PutUint32(b[8:], length)
		produce(b)
	}
}

// connectAndClose opens connections and closes them at once, half of them with a reset.
func connectAndClose(t *testing.T, x *target) {
	for i := range 300 {
		conn := dial(t, x.cluster, x.addr)
		if tcp, ok := conn.(*net.TCPConn); ok && i%2 == 0 {
			if err := tcp.SetLinger(0); err != nil { // sends a reset
				t.Fatal(err)
			}
		}
		if err := conn.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
