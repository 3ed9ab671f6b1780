package io.github.minikafka;

import java.util.List;

/** A broker or a controller. Its methods return when the work is done. */
public final class Node {
    private final Minikafka cluster;
    private final String name;

    Node(Minikafka cluster, String name) {
        this.cluster = cluster;
        this.name = name;
    }

    /** Kills it: what it has written stays in its file. */
    public void crash() {
        cluster.run("crash", name);
    }

    /** Turns off its power: it loses what was not synced to disk. */
    public void powerOff() {
        cluster.run("power-off", name);
    }

    /** Shuts it down cleanly: other brokers lead before it ends. */
    public void shutdown() {
        cluster.run("shutdown", name);
    }

    /** Starts it again with its address and files. */
    public void restart() {
        cluster.run("restart", name);
    }

    /** Freezes it, as a long garbage collection does. */
    public void pause() {
        cluster.run("pause", name);
    }

    /** Lets it continue after a pause. */
    public void resume() {
        cluster.run("resume", name);
    }

    /** Cuts its links to all other nodes, until {@link Minikafka#heal}. */
    public void isolate() {
        cluster.run("isolate", name);
    }

    /** Closes the connections of its clients. */
    public void disconnect() {
        cluster.run("disconnect", name);
    }

    /** Makes its disk slow, full or faulty. Without faults the disk works again. */
    @SafeVarargs
    @SuppressWarnings("varargs")
    public final void disk(Flag<Disk>... faults) {
        cluster.ask("disk", name, List.of(faults));
    }

    /** Its id. For {@link Minikafka#leader}, that of the broker that leads now. */
    public int id() {
        if (name.contains("/")) {
            return cluster.await("wait", "leader", name).get("leader").integer();
        }
        return Integer.parseInt(name.replace("controller:", ""));
    }

    /** Its name in commands. */
    @Override
    public String toString() {
        return name;
    }
}
