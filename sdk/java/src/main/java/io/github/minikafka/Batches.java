package io.github.minikafka;

/** What a producer has sent. */
public final class Batches extends Result {
    Batches(Json json) {
        super(json);
    }

    public String clientId() {
        return json.get("client_id").text();
    }

    public long requests() {
        return json.get("requests").number();
    }

    public long batches() {
        return json.get("batches").number();
    }

    public long records() {
        return json.get("records").number();
    }

    public long bytes() {
        return json.get("bytes").number();
    }
}
