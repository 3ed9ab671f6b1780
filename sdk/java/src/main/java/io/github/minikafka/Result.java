package io.github.minikafka;

/** A result of a command, with methods for its main fields. */
public abstract class Result {
    final Json json;

    Result(Json json) {
        this.json = json;
    }

    /** All fields, as the command prints them with --json. */
    public Json json() {
        return json;
    }

    @Override
    public String toString() {
        return json.toString();
    }
}
