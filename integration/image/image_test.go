//go:build linux

package image

import (
	"bufio"
	"context"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestImage(t *testing.T) {
	tool, dir := newTool(t), t.TempDir()
	output(t, command(t, "go", "run", "-C", "../..", "./cmd/minikafka/packages", "-host", "-in", dir, "image"))
	image := tool.build(t, filepath.Join(dir, "dist", "bin"))

	ports := slices.Sorted(maps.Keys(image.ExposedPorts))
	if !slices.Equal(ports, []string{"9092/tcp", "9093/tcp", "9094/tcp"}) || !slices.Contains(image.Env, "MINIKAFKA_LISTEN=:9092") {
		t.Errorf("the image declares the ports %v and the variables %v", ports, image.Env)
	}
	if check := image.Healthcheck.Test; len(check) < 2 || check[0] != "CMD" {
		t.Fatalf("the health check is %q, and the image has no shell", check)
	}
	healthCheck := image.Healthcheck.Test[1:]

	for _, user := range []string{"0:0", "12345:12345"} {
		t.Run("user "+user, func(t *testing.T) {
			volume := tool.volume(t)

			c := start(t, tool, user, volume, "--fresh")
			if len(c.brokers) != len(ports) {
				t.Errorf("the brokers are %v, but the declared ports %v", c.brokers, ports)
			}
			output(t, c.inside(healthCheck...))
			c.produce("not kept")
			for _, broker := range []string{"0", "1", "2"} {
				output(t, c.inside("minikafka", "crash", broker))
			}
			if out, err := c.inside(append(healthCheck, "--timeout=1s")...).CombinedOutput(); err == nil {
				t.Errorf("the health check passes without a broker: %s", out)
			}
			c.stop()

			c = start(t, tool, user, volume, "--broker-ids=4,7") // The next start finds these in the volume.
			c.produce("a book")
			c.stop()

			c = start(t, tool, user, volume, "--data-dir=/data")
			output(t, c.inside(healthCheck...))
			if got := c.first(); got != "a book" {
				t.Errorf("a new container reads %q from the volume", got)
			}
			c.stop()
		})
	}
}

// container is a running container.
type container struct {
	t       *testing.T
	tool    tool
	run     *exec.Cmd
	inside  func(args ...string) *exec.Cmd
	brokers []string
}

// start returns when the container has printed its brokers. They have free ports, as the network is the host's.
func start(t *testing.T, tool tool, user, volume string, args ...string) *container {
	t.Helper()
	c := &container{t: t, tool: tool}
	c.run, c.inside = tool.container(t, user, volume, append(args, "--listen=127.0.0.1:0", "--topic=orders:1")...)
	c.run.Stderr = t.Output()
	stdout, err := c.run.StdoutPipe()
	must(t, err)
	must(t, c.run.Start())
	t.Cleanup(func() { _ = c.run.Wait() })
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatalf("the container has printed no brokers: %v", err)
	}
	c.brokers = strings.Split(strings.TrimSpace(line), ",")
	return c
}

// stop sends SIGTERM, and expects a clean end.
func (c *container) stop() {
	c.t.Helper()
	must(c.t, syscall.Kill(c.tool.receiver(c.run), syscall.SIGTERM))
	if err := c.run.Wait(); err != nil {
		c.t.Fatalf("after SIGTERM: %v", err)
	}
}

func (c *container) withClient(use func(context.Context, *kgo.Client), options ...kgo.Opt) {
	c.t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.brokers...))...)
	must(c.t, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	use(ctx, client)
}

func (c *container) produce(value string) {
	c.withClient(func(ctx context.Context, client *kgo.Client) {
		must(c.t, client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr())
	})
}

// first returns the value of the topic's first record.
func (c *container) first() (value string) {
	c.withClient(func(ctx context.Context, client *kgo.Client) {
		fetches := client.PollRecords(ctx, 1)
		must(c.t, fetches.Err())
		value = string(fetches.Records()[0].Value)
	}, kgo.ConsumeTopics("orders"))
	return value
}
