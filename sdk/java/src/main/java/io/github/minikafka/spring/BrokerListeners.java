package io.github.minikafka.spring;

import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The listeners of an annotation's brokers. In KRaft mode, Spring's own broker calls them EXTERNAL and CONTROLLER. */
final class BrokerListeners {
    private static final String LISTENERS = "listeners";
    private static final String ADVERTISED = "advertised.listeners";
    private static final String CONTROLLERS = "controller.listener.names";
    private static final String PROTOCOLS = "listener.security.protocol.map";

    private BrokerListeners() {}

    /** Adds Spring's defaults to properties that rely on its names, and returns the addresses of the first listener. */
    static String configure(Properties properties, EmbeddedMinikafka annotation) {
        if (!annotation.kraft() || !usesExternal(properties)) {
            return addresses(properties, annotation);
        }
        properties.putIfAbsent(CONTROLLERS, "CONTROLLER");
        properties.putIfAbsent(PROTOCOLS, "EXTERNAL:PLAINTEXT");
        properties.remove("advertised.host.name"); // KRaft ignores it, and here it would name a listener PLAINTEXT.
        String addresses = addresses(properties, annotation);
        properties.putIfAbsent(LISTENERS, "EXTERNAL://127.0.0.1:0"); // The addresses replace this one.
        return addresses;
    }

    private static boolean usesExternal(Properties properties) {
        if (properties.containsKey(LISTENERS)) {
            return namesExternal(properties, LISTENERS);
        }
        if (properties.containsKey(ADVERTISED)) {
            return namesExternal(properties, ADVERTISED);
        }
        return namesExternal(properties, PROTOCOLS)
                || properties.stringPropertyNames().stream().anyMatch(key -> key.startsWith("listener.name.external."));
    }

    private static boolean namesExternal(Properties properties, String key) {
        return entries(properties, key).anyMatch(entry -> nameOf(entry).equalsIgnoreCase("EXTERNAL"));
    }

    private static String addresses(Properties properties, EmbeddedMinikafka annotation) {
        List<String> controllers = entries(properties, CONTROLLERS).collect(Collectors.toList());
        String ports = IntStream.of(annotation.ports())
                .mapToObj(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        return entries(properties, LISTENERS).filter(entry -> !controllers.contains(nameOf(entry))).findFirst()
                .map(entry -> entry.replaceFirst(".*://", ""))
                .map(address -> address.startsWith(":") ? "127.0.0.1" + address : address)
                .orElse(ports);
    }

    private static Stream<String> entries(Properties properties, String key) {
        return Stream.of(properties.getProperty(key, "").split(","))
                .map(String::trim).filter(entry -> !entry.isEmpty());
    }

    /** Returns the name in NAME://host:port, or in NAME:PROTOCOL. */
    private static String nameOf(String entry) {
        return entry.replaceFirst("\\s*:.*", "");
    }
}
