package control

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minikafka/minikafka/server/cluster"
)

func growTo(maxBytes int) func(int) error { return (&claim{memory: newMemory(0, maxBytes)}).grow }

func TestRequestsWaitForRoomUnlessTheyAreSmall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Socket{closed: make(chan struct{}), memory: newMemory(4*stepBytes, 100*stepBytes)}
		// send sends a ping of some steps, and then a text. Its channel gets the error of the response.
		send := func(steps int, end string) (net.Conn, chan string) {
			client, server := net.Pipe()
			t.Cleanup(func() { client.Close() })
			go c.answer(server)
			go fmt.Fprintf(client, `{"version":%d,"verb":"ping","args":["%s%s`, Version, strings.Repeat("a", steps*stepBytes), end)
			done := make(chan string, 1)
			go func() {
				resp, _ := readResponse(client)
				done <- resp.Error
			}()
			synctest.Wait()
			return client, done
		}
		const end = `"]}` + "\n"
		stalled, _ := send(50, "")
		_, medium := send(3, end)
		_, large := send(50, end)
		_, second := send(50, end)
		_, small := send(0, end)
		if len(medium) != 1 || len(small) != 1 || len(large)+len(second) != 0 {
			t.Fatalf("responses beside a stalled request: %d medium, %d small, %d large", len(medium), len(small), len(large)+len(second))
		}
		stalled.Close()
		if refusals := <-medium + <-small + <-large + <-second; refusals != "" {
			t.Errorf("requests that fit are refused: %s", refusals)
		}
		send(50, "")
		_, waiting := send(50, end)
		close(c.closed)
		if refusal := <-waiting; !strings.Contains(refusal, cluster.ErrClosed.Error()) {
			t.Errorf("a request that waits at the end gets %q", refusal)
		}
	})
}

func TestLargeRequestIsRefusedAtItsLimit(t *testing.T) {
	t.Parallel()
	const size, limit = 1 << 20, 1000
	in := strings.NewReader(`{"verb":"` + strings.Repeat("a", size))
	if _, err := decodeRequest(in, growTo(limit)); !errors.Is(err, errLargeRequest) || in.Len() < size-10*limit {
		t.Errorf("got %v, with %d bytes unread", err, in.Len())
	}
}

func TestTinyElementsCountMoreThanTheirText(t *testing.T) {
	t.Parallel()
	for field, element := range map[string]string{"records": "{}", "args": `""`, "expected": "null", "sent": "null"} {
		line := fmt.Sprintf(`{"version":%d,"verb":"status",%q:[%s]}`, Version, field, strings.Repeat(element+",", 1000)+element)
		if _, err := decodeRequest(strings.NewReader(line), growTo(6*len(line))); !errors.Is(err, errLargeRequest) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestOtherVersionsAreRefused(t *testing.T) {
	t.Parallel()
	for _, line := range []string{`{"verb":"status"}`, `{"version":1,"verb":"records","packed":true}`, `{"version":99,"verb":"status"}`} {
		if _, err := decodeRequest(strings.NewReader(line), growTo(1000)); err == nil || !strings.Contains(err.Error(), "start it again") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// The package for Python writes to the socket itself. If that is refused, it starts a command for each call, which is slow.
func TestPythonSpeaksThisVersion(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../../sdk/python/minikafka/_sent.py")
	must(t, err)
	if want := fmt.Sprintf(`{"version": %d,`, Version); !strings.Contains(string(source), want) {
		t.Errorf("_sent.py has no request that begins with %s", want)
	}
}

func TestRequestMayBeSlowUntilTheSocketCloses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Socket{closed: make(chan struct{}), memory: newMemory(0, stepBytes)}
		begin := func() net.Conn {
			client, server := net.Pipe()
			t.Cleanup(func() { client.Close() })
			go c.answer(server)
			_, err := fmt.Fprintf(client, `{"version":%d,"verb":`, Version)
			must(t, err)
			return client
		}
		slow, silent := begin(), begin()
		time.Sleep(time.Hour)
		_, err := io.WriteString(slow, `"ping"}`+"\n")
		must(t, err)
		if resp, err := readResponse(slow); err != nil || resp.Error != "" {
			t.Errorf("the slow client gets %+v, %v", resp, err)
		}
		close(c.closed)
		if resp, err := readResponse(silent); !resp.Usage {
			t.Errorf("the silent client gets %+v, %v", resp, err)
		}
	})
}

func TestSuspendedClientDelaysTheEndOnlyBriefly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &Socket{closed: make(chan struct{}), memory: newMemory(0, stepBytes)}
		begin := func() net.Conn {
			client, server := net.Pipe()
			t.Cleanup(func() { client.Close() })
			c.serving.Go(func() { c.answer(server) })
			must(t, writeRequest(client, Request{Verb: ping}))
			return client
		}
		resumed, suspended := begin(), begin()
		time.Sleep(time.Hour)
		close(c.closed)
		time.Sleep(lastTransferWithin - time.Millisecond)
		if _, err := readResponse(resumed); err != nil {
			t.Errorf("the client that has resumed in time gets %v", err)
		}
		time.Sleep(2 * time.Millisecond)
		if _, err := readResponse(suspended); err == nil {
			t.Error("the socket has waited longer for the suspended client")
		}
		c.serving.Wait()
	})
}
