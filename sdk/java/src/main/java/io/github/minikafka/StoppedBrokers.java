package io.github.minikafka;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The brokers that EmbeddedKafkaBroker.destroy has stopped. Those that a test has stopped by hand stay down. */
final class StoppedBrokers {
    private final Server server;
    private final List<Integer> ids = new ArrayList<>(); // guarded by this

    StoppedBrokers(Server server) {
        this.server = server;
    }

    synchronized void stop() {
        if (server.hasEnded()) {
            return;
        }
        endOutages();
        List<Integer> up = brokersThatAre("running", "paused");
        up.sort(Comparator.comparing(leadersAhead()::contains)); // They stop last, so that no follower takes over.
        releaseHolds();
        ids.addAll(up);
        shutDown(up);
    }

    /** Starts the brokers again, with their ports and records, and elects the preferred leaders. */
    synchronized void restart() {
        if (!anyIsDown()) {
            return;
        }
        start();
        ids.clear();
        if (!becomesHealthy()) {
            return; // A test has left a fault of its own, which the cluster keeps.
        }
        for (Partition state : new Status(ask("status")).partitions()) {
            int preferred = state.replicas().get(0);
            if (state.leader() != preferred && state.isr().contains(preferred)) {
                ask("elect", state.topic() + "/" + state.partition());
            }
        }
    }

    /** Lets the brokers run during a command that could not read their records otherwise. */
    String runDuring(Supplier<String> command) {
        synchronized (this) {
            if (anyIsDown() && tryStart()) {
                try {
                    becomesHealthy();
                    return command.get();
                } finally {
                    endOutages();
                    shutDown(ids);
                }
            }
        }
        return command.get();
    }

    private boolean anyIsDown() {
        if (ids.isEmpty() || server.hasEnded()) {
            return false;
        }
        ids.retainAll(brokersThatAre("shut down", "crashed")); // The test may have started some by hand.
        return !ids.isEmpty();
    }

    private boolean tryStart() {
        try {
            start();
            return true;
        } catch (AssertionError portIsTaken) {
            return false; // The audit warns of what it cannot judge.
        }
    }

    private void start() {
        List<Integer> lastFirst = new ArrayList<>(ids); // The one that has stopped last has all records.
        Collections.reverse(lastFirst);
        try {
            ask("restart", lastFirst);
        } catch (AssertionError e) {
            shutDown(ids);
            throw new AssertionError(e.getMessage() + "\nThe brokers cannot start again after destroy(). "
                    + "If another context has taken their port, give its class @DirtiesContext.");
        }
    }

    private void shutDown(List<Integer> brokers) {
        if (brokers.isEmpty()) {
            return;
        }
        try {
            ask("wait", "healthy", "--timeout=1s");
            ask("shutdown", brokers);
        } catch (AssertionError faultOfTheTest) { // A broker that is paused, or has no controller, cannot shut down.
            ask("crash", brokers);
        }
    }

    private boolean becomesHealthy() {
        try {
            ask("wait", "healthy", "--timeout=10s");
            return true;
        } catch (AssertionError timeout) {
            return false;
        }
    }

    /** Ends chaos and the accidents that are under way, because their repairs would start brokers. */
    private void endOutages() {
        ask("chaos", "0s");
        for (Json accident : ask("accident", "list").list()) {
            if (accident.get("state").text().equals("under-way")) {
                ask("accident", "end", accident.get("id").integer());
            }
        }
    }

    /** Lets the followers copy what only their leaders have. */
    private void releaseHolds() {
        for (Partition state : new Status(ask("status")).partitions()) {
            if (state.json.get("held").isTrue()) {
                ask("release", state.topic() + "/" + state.partition());
            }
        }
    }

    /** Returns the leaders that have records which a follower in the ISR may lack. */
    private List<Integer> leadersAhead() {
        return new Status(ask("status")).partitions().stream()
                .flatMap(state -> state.json.get("logs").list().stream())
                .filter(log -> log.get("leading").isTrue())
                .filter(log -> log.get("log_end").number() > log.get("high_watermark").number())
                .map(log -> log.get("broker").integer()).collect(Collectors.toList());
    }

    private List<Integer> brokersThatAre(String... states) {
        return new Status(ask("status")).brokers().stream().filter(broker -> List.of(states).contains(broker.state()))
                .map(Status.NodeStatus::id).collect(Collectors.toList());
    }

    private Json ask(Object... command) {
        return Json.parse(server.execute("", "--json", List.of(command)));
    }
}
