package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/minikafka/minikafka"
)

func TestCommandsExplainTooFewInSyncReplicas(t *testing.T) {
	t.Parallel()
	c, env := clusterControl(t, minikafka.Config("min.insync.replicas", "2"))
	for _, line := range []string{"topics create bills=0:1", "crash 1", "wait isr bills/0 0", "produce bills --acks 1 a b"} {
		if code, _, stderr := command(t, env, strings.Fields(line)...); code != 0 {
			t.Fatalf("%s: %s", line, stderr)
		}
	}
	const trouble = "bills/0 has 1 of the 2 in-sync replicas that min.insync.replicas requires, so acks=all is refused, " +
		"and 2 records are unreadable: bring back broker 1, or lower min.insync.replicas " +
		"with minikafka topics alter bills --set min.insync.replicas=1"
	for _, line := range []string{"status", "topics describe bills", "wait healthy"} {
		if code, stdout, stderr := command(t, env, strings.Fields(line)...); code != 0 || !strings.Contains(stdout, trouble) {
			t.Errorf("%s exits with %d, and prints %s%s", line, code, stdout, stderr)
		}
		_, stdout, _ := command(t, env, strings.Fields(line+" --json")...)
		if !strings.Contains(stdout, `"min_isr":2,"unreadable":2,"trouble":"`+trouble) {
			t.Errorf("%s --json prints %s", line, stdout)
		}
	}
	for _, line := range []string{"records bills", "records bills/0 --json", "records bills --uncommitted"} {
		if code, _, stderr := command(t, env, strings.Fields(line)...); code != 0 || stderr != "minikafka: "+trouble+"\n" {
			t.Errorf("%s exits with %d, and warns %q", line, code, stderr)
		}
	}
	if _, table, _ := command(t, env, "status"); !regexp.MustCompile(`bills/0 +0 +\d+ +\[0] +2 `).MatchString(table) {
		t.Errorf("the table lacks the ISR [0] beside its minimum:\n%s", table)
	}

	c.Broker(1).Restart()
	if _, stdout, _ := command(t, env, "wait", "healthy"); stdout != "the cluster is healthy\n" {
		t.Errorf("after the restart, wait healthy prints %s", stdout)
	}
}

func TestWaitForNoLeader(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(1), minikafka.Topic("orders", 1))
	env := controlOf(t, c)
	if code, _, stderr := command(t, env, "wait", "leader", "orders/0", "--none", "--timeout", "200ms"); code != exitFailed || !strings.Contains(stderr, "to have no leader") {
		t.Errorf("with a leader, the wait exits with %d, and prints %s", code, stderr)
	}
	c.Broker(0).Pause()
	if code, stdout, stderr := command(t, env, "wait", "leader", "orders/0", "--none"); code != 0 || stdout != "orders/0 has no leader\n" {
		t.Errorf("after a pause, the wait exits with %d, and prints %s%s", code, stdout, stderr)
	}
	c.Broker(0).Resume()
}

func TestWaitHealthyNeedsARunningBroker(t *testing.T) {
	t.Parallel()
	c := minikafka.Start(t, minikafka.Brokers(1))
	env := controlOf(t, c)
	c.Broker(0).Crash()
	if code, stdout, _ := command(t, env, "wait", "healthy", "--timeout", "200ms"); code != exitFailed {
		t.Errorf("without a broker, wait healthy exits with %d, and prints %s", code, stdout)
	}
}
