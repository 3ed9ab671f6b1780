package io.github.minikafka;

import java.time.OffsetDateTime;

/** Something that has happened in a cluster. */
public final class Event extends Result {
    Event(Json json) {
        super(json);
    }

    /** Its number, from 1. */
    public long seq() {
        return json.get("seq").number();
    }

    public OffsetDateTime time() {
        return OffsetDateTime.parse(json.get("time").text());
    }

    /** -1 if it is not about one broker. */
    public int broker() {
        return json.get("broker").integer();
    }

    public String kind() {
        return json.get("kind").text();
    }

    /** The fault or accident behind it, such as "cut", or null. */
    public String name() {
        return json.get("name").text();
    }

    public String text() {
        return json.get("text").text();
    }
}
