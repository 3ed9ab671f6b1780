package io.github.minikafka;

import java.time.Duration;
import java.util.List;

/** An accident that was armed. The static methods are options for {@link Minikafka#accident}. */
public final class Accident {
    /** What happens. {@code minikafka help accident} has the stories. */
    public enum Kind {
        CRASH_BEFORE_WRITE, CRASH_BEFORE_REPLICATION, CRASH_BEFORE_ANSWER, NO_LEADER, LEADER_MOVES, TOO_FEW_REPLICAS, PAUSE,
        UNCLEAN_ELECTION, WRITE_REFUSED, ALL_BROKERS_DOWN, POWER_CUT, SILENT_CONNECTION, UNNOTICED_CRASH
    }

    private final Minikafka cluster;
    private final int id;

    Accident(Minikafka cluster, int id) {
        this.cluster = cluster;
        this.id = id;
    }

    /** It happens at the nth record or request from now. */
    public static Flag<Accident> nth(int n) {
        return new Flag<>("--nth", n);
    }

    /** It happens at a request of this kind, such as JoinGroup. */
    public static Flag<Accident> request(String name) {
        return new Flag<>("--request", name);
    }

    /** How long the cluster stays broken. */
    public static Flag<Accident> outage(Duration time) {
        return new Flag<>("--outage", time);
    }

    /** Waits until it has happened, and the cluster is repaired. */
    public void await() {
        cluster.await("accident", "wait", id);
    }

    /** Cuts its outage short, or disarms it. */
    public void end() {
        cluster.ask("accident", "end", id);
    }

    /** Reports whether it has begun. */
    public boolean happened() {
        return cluster.ask("accident", "list").list().stream()
                .anyMatch(a -> a.get("id").integer() == id && !List.of("armed", "disarmed").contains(a.get("state").text()));
    }
}
