package minikafka_test

import (
	"fmt"
	"time"

	"github.com/minikafka/minikafka"
)

// t stands for the *testing.T of the test into which a user copies an example. Examples use nothing else from outside their body.
// TestMain ends it, so that each example gets the verdict of a real test.
var t = &example{}

type example struct{ cleanups []func() }

func (*example) Helper()                           {}
func (e *example) Cleanup(f func())                { e.cleanups = append(e.cleanups, f) }
func (*example) Logf(string, ...any)               {}
func (*example) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// What was acknowledged with acks=all survives its leader.
func ExampleNode_Crash() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	c.Produce("orders", 0, minikafka.Values("paid")...)
	old := c.Leader("orders", 0)
	old.Crash()
	c.WaitLeader("orders", 0) // another broker
	fmt.Println(len(c.Records("orders", 0)), old.State())

	// Output: 1 crashed
}

// A power cut loses what was not synced. The other replicas still have it.
func ExampleNode_PowerOff() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	c.Produce("orders", 0, minikafka.Values("paid")...)
	b := c.Leader("orders", 0)
	b.PowerOff()
	b.Restart() // with an empty log
	c.WaitISR("orders", 0)
	fmt.Println(len(b.Records("orders", 0)))

	// Output: 1
}

// In a clean shutdown leaderships move first, so clients do not have to wait.
func ExampleNode_Shutdown() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	old := c.Leader("orders", 0)
	old.Shutdown()
	fmt.Println(c.Leader("orders", 0) != old)
	old.Restart()
	c.WaitISR("orders", 0)

	// Output: true
}

// A paused leader is replaced, and learns of it when it resumes.
func ExampleNode_Pause() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	old := c.Leader("orders", 0)
	old.Pause()
	fmt.Println(c.WaitLeader("orders", 0) != old) // once its session has expired
	old.Resume()
	c.WaitISR("orders", 0) // now it is a follower

	// Output: true
}

// A broker halts when its disk fails.
func ExampleNode_Disk() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	b := c.Leader("orders", 0)
	b.Disk(minikafka.Disk{FailWrite: 1})
	_, err := c.Unchecked().Produce("orders", 0, minikafka.Values("refused")...)
	c.Wait("the broker to halt", func() bool { return b.State() == minikafka.Halted })
	fmt.Println(err != nil, c.WaitLeader("orders", 0) != b)

	// Output: true true
}

// Clients lose their connections, and can connect again at once.
func ExampleNode_CloseClientConnections() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	b := c.Broker(1)
	b.CloseClientConnections()
	fmt.Println(b.State())

	// Output: running
}

// A leader that is cut off still accepts records with acks=1, and loses them.
func ExampleCluster_Split() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	old := c.Leader("orders", 0)
	c.Split(old)
	old.Produce("orders", 0, minikafka.Values("lost")...)
	c.Wait("another leader", func() bool { return c.WaitLeader("orders", 0) != old })
	c.Heal()
	c.WaitISR("orders", 0)
	fmt.Println(len(c.Records("orders")))

	// Output: 0
}

// A leader that gets no responses from a follower continues without it.
func ExampleCluster_Cut() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	leader := c.Leader("orders", 0)
	c.Cut(c.Broker((leader.ID()+1)%3), leader)
	c.Produce("orders", 0, minikafka.Values("a", "b")...) // once the follower has left the ISR
	fmt.Println(len(c.Partition("orders", 0).ISR))

	// Output: 2
}

// With acks=all a producer waits for the slowest follower.
func ExampleCluster_Delay() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	leader := c.Leader("orders", 0)
	c.Delay(leader, c.Broker((leader.ID()+1)%3), 50*time.Millisecond, 0)
	begin := time.Now()
	c.Produce("orders", 0, minikafka.Values("late")...)
	fmt.Println(time.Since(begin) >= 50*time.Millisecond)

	// Output: true
}

// Lost packets are sent again, so a lossy network is a slow one.
func ExampleCluster_Lose() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	leader := c.Leader("orders", 0)
	c.Lose(leader, c.Broker((leader.ID()+1)%3), 0.1)
	c.Produce("orders", 0, minikafka.Values("late, perhaps")...)
	fmt.Println(len(c.Records("orders", 0)), c.Status().Slow[0].Loss)

	// Output: 1 0.1
}

// With acks=1 a record is acknowledged before followers have it.
func ExampleCluster_HoldReplication() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1), // t is your test's *testing.T
		minikafka.Config("replica.lag.time.max.ms", "2000")) // The followers must still be in sync at the crash.
	defer c.Close()

	release := c.HoldReplication("orders", 0)
	leader := c.Leader("orders", 0)
	leader.Produce("orders", 0, minikafka.Values("lost")...) // acks=1
	leader.Crash()
	release()
	fmt.Println(len(c.Records("orders")))

	// Output: 0
}

// A restarted broker leads again after an election of the preferred leader.
func ExampleCluster_Elect() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	preferred := c.Leader("orders", 0)
	preferred.Shutdown()
	preferred.Restart()
	c.WaitISR("orders", 0)
	fmt.Println(c.Elect("orders", 0, false) == preferred)

	// Output: true
}

// Random faults: the same seed causes the same ones.
func ExampleCluster_Chaos() {
	c := minikafka.Start(t, minikafka.Brokers(3), minikafka.Topic("orders", 1)) // t is your test's *testing.T
	defer c.Close()

	c.Produce("orders", 0, minikafka.Values("kept")...)
	wait := c.Chaos(7, minikafka.ChaosOptions{For: 300 * time.Millisecond, Kinds: []minikafka.Mishap{minikafka.MishapCrash}})
	wait()
	fmt.Println(len(c.Records("orders")))

	// Output: 1
}
