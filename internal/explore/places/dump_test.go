package places

import (
	"slices"
	"testing"
)

var dumps = map[string]struct {
	text string
	want []string
}{
	"Go": {`SIGABRT: abort
goroutine 1 gp=0xc000002380 m=nil [sync.Mutex.Lock]:
sync.(*Mutex).Lock(...)
	/go/src/sync/mutex.go:46
main.(*Shop).Close(0xc0000a4000, {0x1, 0x2})
	C:/shop/shop.go:17 +0x1d fp=0xc0 sp=0xc0 pc=0x4
main.main()
	C:/shop/main.go:9 +0x25

goroutine 7 [select]:
github.com/IBM/sarama.(*client).backgroundMetadataUpdater(0xc0)
	/mod/github.com/!i!b!m/sarama@v1.62.0/client.go:900 +0x1d
created by github.com/IBM/sarama.NewClient in goroutine 1
	/mod/github.com/!i!b!m/sarama@v1.62.0/client.go:200 +0x1d
`, []string{
		"the code was in main.(*Shop).Close (shop.go:17)", "  from main.main (main.go:9)",
		"a goroutine was in sarama.(*client).backgroundMetadataUpdater (client.go:900)",
	}},
	"Python": {`Fatal Python error: Aborted

Thread 0x00007f (most recent call first):
  File "/usr/lib/python3.11/selectors.py", line 468 in select
  File "/venv/lib/python3.11/site-packages/kafka/sender.py", line 60 in run

Current thread 0x00007e (most recent call first):
  File "/usr/lib/python3.11/threading.py", line 1139 in join
  File "/venv/lib/python3.11/site-packages/kafka/producer.py", line 500 in close
  File "/shop/adapter.py", line 12 in <module>
`, []string{"the code was in close (producer.py:500)", "  from <module> (adapter.py:12)", "a thread was in run (sender.py:60)"}},
	"Java": {`"main" #1 prio=5 os_prio=0 tid=0x00007f nid=0x1 waiting on condition
   java.lang.Thread.State: WAITING (parking)
	at jdk.internal.misc.Unsafe.park(java.base@17.0.15/Native Method)
	- parking to wait for  <0x00000000f8> (a java.util.concurrent.CountDownLatch$Sync)
	at java.util.concurrent.CountDownLatch.await(java.base@17.0.15/CountDownLatch.java:230)
	at org.apache.kafka.clients.producer.internals.ProduceRequestResult.await(ProduceRequestResult.java:76)
	at org.apache.kafka.clients.producer.internals.FutureRecordMetadata.get(FutureRecordMetadata.java:62)
	at Adapter.main(Adapter.java:21)

"Finalizer" #3 daemon prio=8 os_prio=0 tid=0x00007e nid=0x2 in Object.wait()
	at java.lang.ref.ReferenceQueue.remove(java.base@17.0.15/ReferenceQueue.java:155)
`, []string{
		"the code was in org.apache.kafka.clients.producer.internals.ProduceRequestResult.await (ProduceRequestResult.java:76)",
		"  from Adapter.main (Adapter.java:21)",
	}},
	"none": {"Aborted\n\tat\n\t\n", nil},
}

func TestOfDump(t *testing.T) {
	t.Parallel()
	for name, dump := range dumps {
		if got := OfDump(dump.text); !slices.Equal(got, dump.want) {
			t.Errorf("%s: got %q, want %q", name, got, dump.want)
		}
	}
}

func FuzzOfDump(f *testing.F) {
	for _, dump := range dumps {
		f.Add(dump.text)
	}
	f.Add("goroutine 1\n)\n\t")
	f.Fuzz(func(t *testing.T, text string) {
		if lines := OfDump(text); len(lines) > maxLines {
			t.Errorf("got %d lines", len(lines))
		}
	})
}
