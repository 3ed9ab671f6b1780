package io.github.minikafka;

/** The state of a transactional id. */
public final class Transaction extends Result {
    Transaction(Json json) {
        super(json);
    }

    public String id() {
        return json.get("id").text();
    }

    /** Such as "Ongoing" or "CompleteCommit". */
    public String state() {
        return json.get("state").text();
    }

    public int coordinator() {
        return json.get("coordinator").integer();
    }

    public long producerId() {
        return json.get("producer_id").number();
    }

    public int producerEpoch() {
        return json.get("producer_epoch").integer();
    }
}
