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

    // Generated node methods: go test ./cmd/minikafka/packages -update

    /** Kill a node: what it has written stays in its file. To undo this, call restart. */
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

    /** Start a node again with its address and files. */
    public void restart() {
        cluster.run("restart", name);
    }

    /** Let a paused node continue. */
    public void resume() {
        cluster.run("resume", name);
    }

    /** Shut a node down cleanly: other brokers lead before it ends. To undo this, call restart. */
    public void shutdown() {
        cluster.run("shutdown", name);
    }

    // End of generated node methods.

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
        if (name.contains("/")) {
            return cluster.await("wait", "leader", name).get("leader").integer();
        }
        return Integer.parseInt(name.replace("controller:", ""));
    }

    /** The result of {@link Minikafka#leader} equals the broker that leads now. */
    @Override
    public boolean equals(Object other) {
        if (!(other instanceof Node)) {
            return false;
        }
        Node node = (Node) other;
        boolean sameKind = cluster == node.cluster && isController() == node.isController();
        return sameKind && (name.equals(node.name) || id() == node.id());
    }

    /** It leaves out the id, because that of a leader changes. */
    @Override
    public int hashCode() {
        return Boolean.hashCode(isController());
    }

    private boolean isController() {
        return name.startsWith("controller:");
    }

    /** Its name in commands. */
    @Override
    public String toString() {
        return name;
    }
}
