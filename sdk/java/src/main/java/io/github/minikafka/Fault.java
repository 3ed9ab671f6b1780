package io.github.minikafka;

import java.time.Duration;

/**
 * A fault of requests. The static methods are options for {@link Minikafka#fault}; {@code minikafka fault add --help}
 * explains them. api, broker and partition may be given several times.
 */
public final class Fault {
    /** What happens to a request. */
    public enum Effect { ERROR_BEFORE_WORK, ERROR_AFTER_WORK, CLOSE_BEFORE_WORK, LOSE_ANSWER, CUT_ANSWER, OBSERVE }

    /** A delay without end. */
    public static final Duration UNTIL_REMOVED = Duration.ofNanos(Long.MAX_VALUE);

    private final Minikafka cluster;
    private final int id;

    Fault(Minikafka cluster, int id) {
        this.cluster = cluster;
        this.id = id;
    }

    /** Waits until it has applied to a number of requests. */
    public void await(int hits) {
        cluster.ask("fault", "wait", id, hits);
    }

    /** The number of requests that it has applied to; 0 after remove. */
    public int hits() {
        return cluster.ask("fault", "list", id).list().stream().mapToInt(fault -> fault.get("hits").integer()).sum();
    }

    /** Ends it, and the delays that it causes. */
    public void remove() {
        cluster.ask("fault", "remove", id);
    }

    public static Flag<Fault> error(String name) {
        return new Flag<>("--error", name);
    }

    public static Flag<Fault> effect(Effect effect) {
        return new Flag<>("--effect", effect);
    }

    public static Flag<Fault> delayRequest(Duration by) {
        return new Flag<>("--delay-request", by);
    }

    public static Flag<Fault> delayAnswer(Duration by) {
        return new Flag<>("--delay-answer", by);
    }

    public static Flag<Fault> count(int requests) {
        return new Flag<>("--count", requests);
    }

    public static Flag<Fault> always() {
        return new Flag<>("--count", "always");
    }

    public static Flag<Fault> topLevel() {
        return new Flag<>("--top-level", true);
    }

    public static Flag<Fault> skip(int requests) {
        return new Flag<>("--skip", requests);
    }

    public static Flag<Fault> probability(double share) {
        return new Flag<>("--probability", share);
    }

    public static Flag<Fault> seed(long seed) {
        return new Flag<>("--seed", seed);
    }

    public static Flag<Fault> api(String name) {
        return new Flag<>("--api", name);
    }

    public static Flag<Fault> broker(int id) {
        return new Flag<>("--broker", id);
    }

    public static Flag<Fault> clientId(String id) {
        return new Flag<>("--client-id", id);
    }

    public static Flag<Fault> topic(String name) {
        return new Flag<>("--topic", name);
    }

    public static Flag<Fault> partition(int number) {
        return new Flag<>("--partition", number);
    }

    public static Flag<Fault> group(String id) {
        return new Flag<>("--group", id);
    }

    public static Flag<Fault> transactionalId(String id) {
        return new Flag<>("--transactional-id", id);
    }

    public static Flag<Fault> resource(String name) {
        return new Flag<>("--resource", name);
    }
}
