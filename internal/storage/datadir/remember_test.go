package datadir_test

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/minikafka/minikafka/internal/storage/datadir"
	"github.com/minikafka/minikafka/server/cluster"
)

func TestBrokersAreRemembered(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	c := start(t, o)
	fill(t, c.Addrs())
	_, err := c.AddBroker()
	must(t, err, c.RemoveBroker(1), c.Close())

	other := o
	other.Brokers = 1
	refused(t, other, "[0 2 3], not [0]", "0,2,3")
	other.BrokerIDs = []int32{7, 8, 9}
	refused(t, other, "[0 2 3], not [7 8 9]")

	other.BrokerIDs = []int32{0, 2, 3}
	for _, o := range []cluster.Options{o, o, other} {
		var advice strings.Builder
		o.Topics, o.Advice = []cluster.Topic{{Name: "orders", Partitions: 5}}, slog.New(slog.NewTextHandler(&advice, nil))
		c = start(t, o)
		if got := fmt.Sprint(c.Brokers()); got != "[broker 0 broker 2 broker 3]" {
			t.Error(got)
		}
		whole(t, c)
		must(t, c.Close())
		if !strings.Contains(advice.String(), "orders keeps the number of partitions that it has in the data directory: 1, not 5") {
			t.Errorf("the advice is %q", &advice)
		}
	}
}

func TestAuthorityAndSecrets(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.TLS, o.Users = true, map[string]string{"alice": "s3cret"}
	c := start(t, o)
	trust, err := c.ClientTLS("client")
	must(t, err, c.Close())
	c = start(t, o)
	conn, err := tls.Dial("tcp", c.Addrs()[0], trust)
	must(t, err)
	defer conn.Close()
	if own := conn.ConnectionState().PeerCertificates[0]; own.NotAfter.Sub(own.NotBefore) > 825*24*time.Hour {
		t.Errorf("Apple refuses a certificate from %v to %v", own.NotBefore, own.NotAfter)
	}
	must(t, os.WriteFile(filepath.Join(o.DataDir, "client.pem"), nil, 0o644), c.ClientFiles(o.DataDir), c.Close())
	for name, data := range read(t, o.DataDir) {
		info, err := os.Stat(filepath.Join(o.DataDir, name))
		must(t, err)
		if secret := strings.Contains(data, "s3cret") || strings.Contains(data, "PRIVATE KEY"); secret && info.Mode()&0o077 != 0 && runtime.GOOS != "windows" {
			t.Errorf("%s has mode %v", name, info.Mode())
		}
	}
}

// TestOldSessionsEnd would time out if brokers had to wait for the sessions of the last run.
func TestOldSessionsEnd(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Timings, o.Configs["broker.session.timeout.ms"] = cluster.KafkaTimings(), "3600000"
	for range 2 {
		must(t, start(t, o).Close())
	}
}

func TestAbandonedDirectoriesAreRemoved(t *testing.T) {
	base := t.TempDir()
	t.Setenv("TMPDIR", base)
	t.Setenv("TMP", base)
	temporary := func() string {
		dir, remove, err := datadir.Temporary()
		must(t, err)
		t.Cleanup(func() { must(t, remove()) })
		return dir
	}
	marked := func(name, mark string) string {
		must(t, os.Mkdir(filepath.Join(base, name), 0o700))
		return files{"temporary": mark}.write(t, filepath.Join(base, name))
	}
	used := temporary()
	if filepath.Dir(used) != base {
		t.Skip("the test's temporary directory is in memory")
	}
	killed, copied, kept := marked("minikafka-1", "minikafka-1"), marked("minikafka-copy", "minikafka-1"), marked("minikafka-2", "minikafka-2")
	must(t, start(t, options(kept)).Close())
	temporary()
	for _, dir := range []string{used, killed, copied, kept} {
		if _, err := os.Stat(dir); (err != nil) != (dir == killed) {
			t.Errorf("%s: %v", dir, err)
		}
	}
}
