package io.github.minikafka;

import java.time.Duration;

/** Faults for {@link Node#disk}. */
public final class Disk {
    private Disk() {}

    public static Flag<Disk> slowWrites(Duration by) {
        return new Flag<>("slow-writes", by);
    }

    public static Flag<Disk> slowSyncs(Duration by) {
        return new Flag<>("slow-syncs", by);
    }

    public static Flag<Disk> slowReads(Duration by) {
        return new Flag<>("slow-reads", by);
    }

    public static Flag<Disk> failWrite(int nth) {
        return new Flag<>("fail-write", nth);
    }

    public static Flag<Disk> failSync(int nth) {
        return new Flag<>("fail-sync", nth);
    }

    public static Flag<Disk> failRead(int nth) {
        return new Flag<>("fail-read", nth);
    }

    public static Flag<Disk> fullAfter(long bytes) {
        return new Flag<>("full-after", bytes);
    }
}
