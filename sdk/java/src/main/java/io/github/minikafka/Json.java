package io.github.minikafka;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A value that a command has printed with --json. The package reads it itself, so that it adds no library to a test. */
public final class Json {
    private final Object value; // Map, List, String, BigDecimal, Boolean or null

    private Json(Object value) {
        this.value = value;
    }

    static Json parse(String text) {
        return new Json(new Parser(text).value());
    }

    /** A field of an object. One that is missing is like JSON's null. */
    public Json get(String name) {
        return new Json(value == null ? null : ((Map<?, ?>) value).get(name));
    }

    /** The names of an object's fields; none for null. */
    List<String> names() {
        return value == null ? List.of() : ((Map<?, ?>) value).keySet().stream().map(String::valueOf).collect(Collectors.toList());
    }

    /** The value as text, or null. */
    public String text() {
        return Objects.toString(value, null);
    }

    /** The number; 0 for null. */
    public long number() {
        return value == null ? 0 : ((BigDecimal) value).longValue();
    }

    public int integer() {
        return Math.toIntExact(number());
    }

    public boolean isTrue() {
        return Boolean.TRUE.equals(value);
    }

    /** The elements of an array; none for null. */
    public List<Json> list() {
        return list(element -> element);
    }

    <T> List<T> list(Function<Json, T> convert) {
        return value == null ? List.of() : ((List<?>) value).stream().map(Json::new).map(convert).collect(Collectors.toList());
    }

    @Override
    public String toString() {
        return String.valueOf(value);
    }

    /** Reads the command's output, which is valid JSON. */
    private static final class Parser {
        private static final String SEPARATORS = " \t\r\n,:";

        private final String text;
        private int at;

        Parser(String text) {
            this.text = text;
        }

        Object value() {
            if (take('{')) {
                Map<Object, Object> fields = new LinkedHashMap<>();
                while (!take('}')) {
                    fields.put(value(), value());
                }
                return fields;
            }
            if (take('[')) {
                List<Object> elements = new ArrayList<>();
                while (!take(']')) {
                    elements.add(value());
                }
                return elements;
            }
            return take('"') ? string() : literal();
        }

        private boolean take(char wanted) {
            while (SEPARATORS.indexOf(text.charAt(at)) >= 0) {
                at++;
            }
            if (text.charAt(at) != wanted) {
                return false;
            }
            at++;
            return true;
        }

        private String string() {
            StringBuilder string = new StringBuilder();
            for (char c = text.charAt(at++); c != '"'; c = text.charAt(at++)) {
                string.append(c == '\\' ? escaped() : c);
            }
            return string.toString();
        }

        private char escaped() {
            char c = text.charAt(at++);
            if (c != 'u') {
                return "\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(c));
            }
            at += 4;
            return (char) Integer.parseInt(text, at - 4, at, 16);
        }

        private Object literal() {
            int from = at;
            while (at < text.length() && (SEPARATORS + "]}").indexOf(text.charAt(at)) < 0) {
                at++;
            }
            String word = text.substring(from, at);
            if (word.equals("true") || word.equals("false")) {
                return Boolean.valueOf(word);
            }
            return word.equals("null") ? null : new BigDecimal(word);
        }
    }
}
