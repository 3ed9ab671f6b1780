//go:build unix

package command_test

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// isolated is correct, also if its input has aborted records.
func (w worker) isolated() {
	w.writeAndCommit(w.join(kgo.DisableAutoCommit(), kgo.FetchIsolationLevel(kgo.ReadCommitted())))
}

// dozing never works again after the poll at which it meets its accident, but its process lives on.
func (w worker) dozing() {
	if !w.meetsAccident() {
		w.inOrder()
	}
	w.join(kgo.DisableAutoCommit()).PollFetches(w.ctx)
	<-w.ctx.Done()
}

// tooOld fails after a request in a version that Kafka 4 has dropped.
func (w worker) tooOld() {
	defer syscall.Exit(1)
	_ = w.connect().Ping(w.ctx)
	address, _, _ := strings.Cut(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	if conn, err := net.Dial("tcp", address); err == nil {
		_, _ = conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.ProduceRequest{Version: 2, Acks: 1}, 1))
		_, _ = conn.Read(make([]byte, 1))
	}
}

// upserting is correct. It writes a repeated row over the first one.
func (w worker) upserting() {
	c := w.join(kgo.DisableAutoCommit())
	for {
		c.PollFetches(w.ctx).EachRecord(func(r *kgo.Record) {
			row, _ := os.OpenFile(w.file("rows-"+string(r.Value)), os.O_CREATE|os.O_WRONLY, 0o600)
			defer row.Close()
			_, _ = fmt.Fprintf(row, "row %s\n", r.Value)
			_ = c.CommitRecords(w.ctx, r)
		})
	}
}
