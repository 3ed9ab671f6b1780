package io.github.minikafka;

import java.util.List;
import java.util.Locale;

/** Something that has happened to records, with one cause. */
public final class Finding extends Result {
    /** What has happened, the worst first. */
    public enum Kind {
        BROKEN_PROMISE, READ_THEN_LOST, LOST, ABANDONED, MISSING, DUPLICATED, ABORTED_READ, EXTRA, REORDERED, SKIPPED,
        UNKNOWN_STORED, UNAVAILABLE, REDELIVERED
    }

    Finding(Json json) {
        super(json);
    }

    public String topic() {
        return json.get("topic").text();
    }

    public int partition() {
        return json.get("partition").integer();
    }

    public long firstOffset() {
        return json.get("first_offset").number();
    }

    public long lastOffset() {
        return json.get("last_offset").number();
    }

    /** The number of records. */
    public long count() {
        return json.get("count").number();
    }

    public String cause() {
        return json.get("cause").text();
    }

    /** The setting that prevents it, or null. */
    public String remedy() {
        return json.get("remedy").text();
    }

    /** The consumer group, or null. */
    public String group() {
        return json.get("group").text();
    }

    public Kind kind() {
        return Kind.valueOf(json.get("kind").text().toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    /** The client.id of the producer, or null. */
    public String clientId() {
        return json.get("producer").get("client_id").text();
    }

    /** The values of the first records. Long ones are cut. */
    public List<String> values() {
        return json.get("records").list(record -> record.get("value").text());
    }
}
