package io.github.minikafka;

/** An option of an {@link Accident}, a {@link Fault} or a {@link Disk}, whose static methods return them. */
public final class Flag<T> {
    private final String word;

    Flag(String name, Object value) {
        word = name + "=" + Server.word(value);
    }

    @Override
    public String toString() {
        return word;
    }
}
