package datadir_test

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minikafka/minikafka/server/cluster"
)

func TestFirstStartOfAnOlderDirectoryDeletesNothing(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, stored, asked, want string }{
		{"retention.ms", "-1", "3600000", "-1"},
		{"retention.ms", "7200000", "3600000", "7200000"},
		{"retention.ms", "3600000", "7200000", "7200000"},
		{"retention.ms", "3600000", "-1", "-1"},
		{"retention.bytes", "-1", "1000", "-1"},
		{"cleanup.policy", "compact", "delete", "compact"},
		{"max.message.bytes", "1000", "2000", "2000"},
	} {
		o := options(t.TempDir())
		o.Brokers = 1
		o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1, Configs: map[string]string{test.name: test.stored}}}
		must(t, start(t, o).Close(), os.Remove(filepath.Join(o.DataDir, "last-start.json")))
		o.Topics[0].Configs = map[string]string{test.name: test.asked}
		for range 2 {
			c := start(t, o)
			configs, err := c.TopicConfigs("orders")
			must(t, err, c.Close())
			if configs[test.name] != test.want {
				t.Errorf("%+v: the topic has %s", test, configs[test.name])
			}
		}
	}
}

func TestLastStartMayGainFields(t *testing.T) {
	t.Parallel()
	const text = "{\n  \"some_login\": true,\n  \"later\": \"\\ufffd\",\n  \"checksum\": %d\n}\n"
	o := options(t.TempDir())
	o.Brokers = 1
	must(t, start(t, o).Close())
	written := fmt.Sprintf(text, crc32.ChecksumIEEE(fmt.Appendf(nil, text, 0)))
	for content, says := range map[string]string{
		written: "required a login",
		strings.ReplaceAll(written, "\n", "\r\n"):     "required a login",
		strings.ReplaceAll(written, "later", "lates"): "--accept-loss",
	} {
		files{"last-start.json": content}.write(t, o.DataDir)
		refused(t, o, says)
	}
}

func TestConfigThatIsNoUTF8LeavesTheDirectoryIntact(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Brokers = 1
	for _, policy := range []string{"delete", "delete\xa0", "delete"} {
		o.Topics = []cluster.Topic{{Name: "orders", Partitions: 1, Configs: map[string]string{"cleanup.policy": policy}}}
		must(t, start(t, o).Close())
	}
}

func TestProtectionIsNotLostInSilence(t *testing.T) {
	t.Parallel()
	open := options(t.TempDir())
	open.Brokers = 1
	protected := open
	protected.Users = map[string]string{"alice": "secret"}
	must(t, start(t, protected).Close())
	refused(t, open, "required a login", "DropProtection")

	record := filepath.Join(open.DataDir, "last-start.json")
	flipped := strings.ReplaceAll(read(t, open.DataDir)["last-start.json"], "login", "logil")
	must(t, os.WriteFile(record, []byte(flipped), 0o600))
	refused(t, open, "last-start.json", "--accept-loss")
	repairing := open
	repairing.AcceptLoss = true
	refused(t, repairing, "required a login")
	must(t, os.Remove(record)) // as a directory of an earlier release
	refused(t, open, "required a login")

	must(t, start(t, protected).Close())
	onPurpose := open
	onPurpose.DropProtection = true
	must(t, start(t, onPurpose).Close())
	start(t, open)
}
