package io.github.minikafka;

import java.util.List;

/** A broker or a controller. Its methods return when the work is done. */
public final class Node {
    private final Minikafka cluster;
    private final String name;
    /** For {@link Minikafka#leader}, the broker that led when it was called, or -1. It is null for other nodes. */
    private final Integer firstLeader;

    Node(Minikafka cluster, String name) {
        this(cluster, name, null);
    }

    Node(Minikafka cluster, String name, Integer firstLeader) {
        this.cluster = cluster;
        this.name = name;
        this.firstLeader = firstLeader;
    }

    // Generated node methods: go test ./cmd/minikafka/packages -update

    /**
     * Kill a node: what it has written stays in its file. To undo this, call restart.
     * A crash by hand does not test a producer's acks, retries or idempotence: the followers first copy all records,
     * no request is in flight, and by default the next leader is elected at once.
     * To test those, use the accident unnoticed-crash, or the command minikafka test-producer.
     */
    public void crash() {
        cluster.run("crash", name);
    }

    /** Close the connections of a broker's clients, which can connect again at once. */
    public void disconnect() {
        cluster.run("disconnect", name);
    }

    /** Cut a node's links to all other nodes; clients still reach it. To undo this, call heal. */
    public void isolate() {
        cluster.run("isolate", name);
    }

    /** Freeze a node, as with SIGSTOP or a long garbage collection. To undo this, call resume. */
    public void pause() {
        cluster.run("pause", name);
    }

    /** Turn off a node's power: it loses what was not synced to disk. To undo this, call restart. */
    public void powerOff() {
        cluster.run("power-off", name);
    }

    /** Let a paused node continue. */
    public void resume() {
        cluster.run("resume", name);
    }

    /** Shut a node down cleanly: other brokers take over first. To undo this, call restart. */
    public void shutdown() {
        cluster.run("shutdown", name);
    }

    // End of generated node methods.

    /** Start a node again with its address and files. */
    public void restart() {
        cluster.run("restart", name);
    }

    /** Start a broker again as another version of Kafka, such as "4.4". */
    public void restartAs(String kafkaVersion) {
        cluster.run("restart", name, "--kafka-version=" + kafkaVersion);
    }

    /** Start a broker again at another host:port. Port 0 means a free one. */
    public void restartAt(String address) {
        cluster.run("restart", name, "--listen=" + address);
    }

    /** Another name for {@link #shutdown}. */
    public void stop() {
        shutdown();
    }

    /** Another name for {@link #restart}. */
    public void start() {
        restart();
    }

    /** Makes its disk slow, full or faulty. Without faults the disk works again. */
    @SafeVarargs
    @SuppressWarnings("varargs")
    public final void disk(Flag<Disk>... faults) {
        cluster.ask("disk", name, List.of(faults));
    }

    /** Its id. For {@link Minikafka#leader}, that of the broker that leads now. */
    public int id() {
        if (firstLeader == null) {
            return Integer.parseInt(name.replace("controller:", ""));
        }
        int now = cluster.await("wait", "leader", name).get("leader").integer();
        if (firstLeader != -1 && firstLeader != now) {
            System.err.println("minikafka: the result of leader() follows elections, so its id is now " + now + " instead of "
                    + firstLeader + ". For a broker that stays the same, call waitLeader.");
        }
        return now;
    }

    /** The result of {@link Minikafka#leader} equals the broker that led when it was called. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Node && cluster == ((Node) other).cluster && identity().equals(((Node) other).identity());
    }

    @Override
    public int hashCode() {
        return identity().hashCode();
    }

    private String identity() {
        return firstLeader == null ? name : firstLeader.toString();
    }

    /** Its name in commands. */
    @Override
    public String toString() {
        return name;
    }
}
