package io.github.minikafka;

import java.util.List;

/** The state of a partition. */
public final class Partition extends Result {
    Partition(Json json) {
        super(json);
    }

    public String topic() {
        return json.get("topic").text();
    }

    public int partition() {
        return json.get("partition").integer();
    }

    /** -1 if there is none. */
    public int leader() {
        return json.get("leader").integer();
    }

    public int leaderEpoch() {
        return json.get("leader_epoch").integer();
    }

    public List<Integer> replicas() {
        return json.get("replicas").list(Json::integer);
    }

    public List<Integer> isr() {
        return json.get("isr").list(Json::integer);
    }

    public long highWatermark() {
        return json.get("high_watermark").number();
    }
}
