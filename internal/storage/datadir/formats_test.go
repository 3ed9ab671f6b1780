package datadir_test

import (
	"archive/zip"
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/minikafka/minikafka/server/cluster"
)

// The command of commit 7181557 wrote format 2, that of ae25f0b format 3, and those of the later releases further
// directories of format 4. Add one only when something stored changes: add its name to the list, and let the
// command of the release write it:
//
//	go test -run TestFormats/NAME -write-with /path/to/minikafka
var writeWith = flag.String("write-with", "", "the command with which TestFormats writes its directory first")

// withUncheckedACLs is the directory of the last release that stored ACLs with any principal and host.
const withUncheckedACLs = "4-3c794baf"

// withLastStart is the directory of a release that wrote last-start.json.
const withLastStart = "4-95c7c3a6"

// TestFormats opens a directory of each format.
func TestFormats(t *testing.T) {
	t.Parallel()
	for _, format := range []string{
		"2", "3", "4", "4-ed5f4ff", "4-6046289", "4-f77c8b4", "4-f0ffb8c4", "4-2685c740", "4-6db527d3", withUncheckedACLs, "4-d5d2519d",
		"4-5d8af1af", "4-4776a685", "4-29e73036", "4-3240450d", "4-80efa315", "4-0ba15ad4", "4-ece5bd38", "4-893deb37", "4-867ea348",
		"4-3a54abd6", "4-430c609f", withLastStart,
	} {
		t.Run(format, func(t *testing.T) {
			path, o := fmt.Sprintf("testdata/format-%s.zip", format), options(t.TempDir())
			var login []kgo.Opt
			if format != "2" {
				// Only the directory knows alice.
				o.Users, login = map[string]string{"other": "secret"}, []kgo.Opt{kgo.SASL(scram.Auth{User: "alice", Pass: "secret"}.AsSha256Mechanism())}
				o.Configs["authorizer.class.name"], o.Configs["super.users"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "User:alice"
			}
			if *writeWith != "" {
				writeFormat(t, path, o, login)
			}
			unzip(t, path, o.DataDir)
			old := read(t, o.DataDir)
			check := func() {
				c := start(t, o)
				whole(t, c, login...)
				if login != nil {
					ctx, cl := client(t, c.Addrs(), login...)
					if acls, err := kadm.NewClient(cl).DescribeACLs(ctx, bobReads()); err != nil || len(acls[0].Described) != 1 {
						t.Errorf("the ACLs are %v, %v", acls, err)
					}
				}
				must(t, c.Close())
			}
			check()
			check() // in the new format

			// A kill halfway leaves some files in each format.
			old.without("cluster.json", "controller-0.db", "broker-0.db").with("commits", "").write(t, o.DataDir)
			check()

			o.DataDir = old.with("broker-1.db", strings.ReplaceAll(old["broker-1.db"], "amount=2", "amount=9")).write(t, t.TempDir())
			refused(t, o, "broker-1.db", "wrong checksum")
		})
	}
}

func TestOlderDirectoriesStayProtected(t *testing.T) {
	t.Parallel()
	for _, format := range []string{"4-3a54abd6", withLastStart} {
		o := options(t.TempDir())
		unzip(t, "testdata/format-"+format+".zip", o.DataDir)
		if has := read(t, o.DataDir)["last-start.json"] != ""; has != (format == withLastStart) {
			t.Errorf("%s has a last-start.json: %v", format, has)
		}
		refused(t, o, "required a login")
		o.Users = map[string]string{"alice": "secret"}
		refused(t, o, "enforced ACLs")
		o.Configs["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
		start(t, o)
	}
}

func TestUncheckedACLsCanBeDeleted(t *testing.T) {
	t.Parallel()
	o := options(t.TempDir())
	o.Configs["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	o.Configs["super.users"] = "User:ANONYMOUS"
	o.DropProtection = true // The directory has a user.
	unzip(t, "testdata/format-"+withUncheckedACLs+".zip", o.DataDir)
	c := start(t, o)
	ctx, cl := client(t, c.Addrs())
	results, err := kadm.NewClient(cl).DeleteACLs(ctx, uncheckedACLs())
	must(t, err, c.Close())
	deleted := 0
	for _, r := range results {
		deleted += len(r.Deleted)
	}
	if deleted != 4 {
		t.Errorf("%d of 4 ACLs were deleted: %+v", deleted, results)
	}
}

// uncheckedACLs are four ACLs, of which Kafka refuses three.
func uncheckedACLs() *kadm.ACLBuilder {
	return kadm.NewACLs().Deny("eve", "User:eve").DenyHosts("10.0.0.0/8", "10.0.0.0/33").
		Topics("orders").Operations(kadm.OpWrite).ResourcePatternType(kadm.ACLPatternLiteral)
}

func unzip(t *testing.T, path, dir string) {
	archive, err := zip.OpenReader(path)
	must(t, err)
	must(t, os.CopyFS(dir, archive), archive.Close())
}

func bobReads() *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:bob").AllowHosts("*").Topics("orders").Operations(kadm.OpRead).ResourcePatternType(kadm.ACLPatternLiteral)
}

func writeFormat(t *testing.T, path string, o cluster.Options, login []kgo.Opt) {
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), *writeWith, "serve", "--brokers", "3", "--listen", "127.0.0.1:0", "--data-dir", dir, "--control", dir+"/s")
	for name, value := range o.Configs {
		cmd.Args = append(cmd.Args, "--set", name+"="+value)
	}
	if login != nil {
		cmd.Args = append(cmd.Args, "--user", "alice:secret")
	}
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	must(t, err, cmd.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	must(t, err)
	addrs := strings.Split(strings.TrimSpace(line), ",")
	fill(t, addrs, login...)
	if login != nil {
		ctx, cl := client(t, addrs, login...)
		_, err := kadm.NewClient(cl).CreateACLs(ctx, bobReads())
		must(t, err)
		_, err = kadm.NewClient(cl).CreateACLs(ctx, uncheckedACLs())
		must(t, err)
	}
	must(t, cmd.Process.Signal(os.Interrupt), cmd.Wait())
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	must(t, w.AddFS(os.DirFS(read(t, dir).write(t, t.TempDir()))), w.Close())
	must(t, os.WriteFile(path, packed.Bytes(), 0o644))
}
