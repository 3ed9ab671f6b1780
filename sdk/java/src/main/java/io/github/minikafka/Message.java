package io.github.minikafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A record. Its key and value may be null. */
public final class Message {
    private final byte[] key;
    private final byte[] value;
    private final List<Header> headers;
    private final Json stored; // null for a record to write

    /** A record to write. */
    public Message(byte[] key, byte[] value, Header... headers) {
        this(key, value, List.of(headers), null);
    }

    Message(Json json) {
        this(decode(json, "key"), decode(json, "value"), json.get("headers").list(Header::new), json);
    }

    private Message(byte[] key, byte[] value, List<Header> headers, Json stored) {
        this.key = key;
        this.value = value;
        this.headers = headers;
        this.stored = stored;
    }

    public byte[] key() {
        return key;
    }

    public byte[] value() {
        return value;
    }

    /** The value, read as UTF-8. */
    public String text() {
        return value == null ? null : new String(value, UTF_8);
    }

    public List<Header> headers() {
        return headers;
    }

    /** -1 for a record to write. */
    public int partition() {
        return stored == null ? -1 : stored.get("partition").integer();
    }

    /** -1 for a record to write. */
    public long offset() {
        return stored == null ? -1 : stored.get("offset").number();
    }

    @Override
    public String toString() {
        return String.valueOf(text());
    }

    static List<Message> of(String... values) {
        return Stream.of(values).map(text -> new Message(null, text == null ? null : text.getBytes(UTF_8))).collect(Collectors.toList());
    }

    static List<Message> from(Iterable<?> values) {
        List<Message> all = new ArrayList<>();
        for (Object value : values) {
            if (value instanceof Message) {
                all.add((Message) value);
            } else if (value instanceof String) {
                all.addAll(of((String) value));
            } else if (value == null || value instanceof byte[]) {
                all.add(new Message(null, (byte[]) value));
            } else {
                throw new IllegalArgumentException("minikafka: a value is a String, a byte[] or a Message, not " + value.getClass());
            }
        }
        return all;
    }

    /** Writes records as the command reads them. */
    static String encode(List<Message> messages) {
        return messages.stream().map(Message::encode).collect(Collectors.joining(",", "[", "]"));
    }

    private String encode() {
        String pairs = headers.stream().map(Header::encode).collect(Collectors.joining(","));
        return "{" + field("key", key) + "," + field("value", value) + ",\"headers\":[" + pairs + "]}";
    }

    private static String field(String name, byte[] data) {
        return '"' + name + (data == null ? "\":null" : "_base64\":\"" + Base64.getEncoder().encodeToString(data) + '"');
    }

    private static byte[] decode(Json json, String name) {
        String base64 = json.get(name + "_base64").text();
        String text = json.get(name).text();
        if (base64 != null) {
            return Base64.getDecoder().decode(base64);
        }
        return text == null ? null : text.getBytes(UTF_8);
    }

    /** A header of a record. Its value may be null. */
    public static final class Header {
        private final String key;
        private final byte[] value;

        public Header(String key, byte[] value) {
            this.key = key;
            this.value = value;
        }

        private Header(Json json) {
            this(json.get("key").text(), decode(json, "value"));
        }

        public String key() {
            return key;
        }

        public byte[] value() {
            return value;
        }

        private String encode() {
            String escaped = key.chars().mapToObj(c -> String.format("\\u%04x", c)).collect(Collectors.joining());
            return "{\"key\":\"" + escaped + "\"," + field("value", value) + "}";
        }
    }
}
