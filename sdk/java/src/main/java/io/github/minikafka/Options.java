package io.github.minikafka;

/** Options for the constructors of {@link Minikafka} and {@link MinikafkaExtension}. */
public final class Options {
    private Options() {}

    public static String brokers(int count) {
        return "--brokers=" + count;
    }

    public static String topic(String name, int partitions) {
        return "--topic=" + name + ":" + partitions;
    }

    public static String topic(String name, int partitions, int replicationFactor) {
        return topic(name, partitions) + ":" + replicationFactor;
    }

    /** One of Apache Kafka's configs, such as min.insync.replicas. */
    public static String config(String name, Object value) {
        return "--set=" + name + "=" + value;
    }

    /** The version of Kafka that the brokers act as, such as "3.9". */
    public static String kafkaVersion(String version) {
        return "--kafka-version=" + version;
    }

    /** Clients must then authenticate with SASL. {@link Minikafka#clientProperties} has what they need. */
    public static String user(String name, String password) {
        return "--user=" + name + ":" + password;
    }

    /** Encrypts connections. {@link Minikafka#clientProperties} has what clients need. */
    public static String tls() {
        return "--tls";
    }
}
