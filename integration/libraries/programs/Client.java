import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;

/** Apache Kafka's client with safe settings: produce|transact|consume BOOTSTRAP. */
public class Client {
    /** With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old. */
    static final String SETTINGS = System.getenv("SETTINGS");
    static volatile boolean ended;

    public static void main(String[] args) throws Exception {
        Properties config = new Properties();
        config.putAll(Map.of("bootstrap.servers", args[1], "retry.backoff.ms", "50", "reconnect.backoff.ms", "50",
            "reconnect.backoff.max.ms", "50"));
        for (String side : List.of("key", "value")) {
            config.put(side + ".serializer", "org.apache.kafka.common.serialization.StringSerializer");
            config.put(side + ".deserializer", "org.apache.kafka.common.serialization.StringDeserializer");
        }
        if (SETTINGS != null) {
            config.keySet().removeIf(name -> name.toString().contains("backoff"));
            config.load(new StringReader(SETTINGS));
        }
        switch (args[0]) {
            case "produce" -> produce(config);
            case "transact" -> transact(config);
            default -> consume(config);
        }
    }

    static ProducerRecord<String, String> record(String line) {
        String[] words = line.split(" ");
        Long timestamp = SETTINGS == null ? null : System.currentTimeMillis() - 3_600_000;
        Integer partition = System.getenv("ANY_PARTITION") == null ? Integer.valueOf(words[0]) : null;
        return new ProducerRecord<>("orders", partition, timestamp, words.length > 2 ? words[2] : null, words[1]);
    }

    static void sent(ProducerRecord<String, String> record, Exception e) {
        System.out.println(record.value() + (e == null ? " delivered" : " failed: " + e));
    }

    static void produce(Properties config) throws Exception {
        var env = System.getenv();
        if (env.containsKey("TIMEOUT_MS")) {
            config.put("request.timeout.ms", env.get("TIMEOUT_MS"));
        }
        if (env.containsKey("ACKS")) {
            config.putAll(Map.of("enable.idempotence", "false", "acks", env.get("ACKS"), "retries", env.get("RETRIES")));
        }
        try (var producer = new KafkaProducer<String, String>(config);
                var in = new BufferedReader(new InputStreamReader(System.in))) {
            for (String line; (line = in.readLine()) != null; ) {
                var record = record(line);
                producer.send(record, (meta, e) -> sent(record, e));
            }
            if (env.containsKey("NO_FLUSH")) {
                // This file must also compile with 2.1.1, which lacks that method.
                KafkaProducer.class.getMethod("close", Duration.class).invoke(producer, Duration.ZERO);
            }
        }
    }

    /** Sends each record in a transaction of its own, until it is committed. */
    static void transact(Properties config) throws Exception {
        config.put("transactional.id", "writer");
        try (var producer = new KafkaProducer<String, String>(config);
                var in = new BufferedReader(new InputStreamReader(System.in))) {
            retried(producer::initTransactions);
            for (String line; (line = in.readLine()) != null; ) {
                var record = record(line);
                for (boolean committed = false; !committed; ) {
                    producer.beginTransaction();
                    try {
                        producer.send(record);
                        retried(producer::commitTransaction);
                        committed = true;
                    } catch (KafkaException e) {
                        System.err.println("aborting " + record.value() + " " + e);
                        retried(producer::abortTransaction);
                    }
                }
                sent(record, null);
            }
        }
    }

    /** Calls a method again after a timeout, as its documentation demands. */
    static void retried(Runnable method) {
        while (true) {
            try {
                method.run();
                return;
            } catch (TimeoutException e) {
                System.err.println("calling again after " + e);
            }
        }
    }

    static void consume(Properties config) {
        config.put("group.id", "readers");
        if (SETTINGS == null) {
            config.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", "false",
                "isolation.level", "read_committed", "fetch.max.wait.ms", "50", "heartbeat.interval.ms", "50"));
        }
        Thread input = new Thread(() -> {
            try {
                System.in.readAllBytes();
            } catch (java.io.IOException e) {
                // This is the end, too.
            }
            ended = true;
        });
        input.setDaemon(true);
        input.start();
        try (var consumer = new KafkaConsumer<String, String>(config)) {
            consumer.subscribe(List.of("orders"));
            while (!ended) {
                var records = consumer.poll(Duration.ofMillis(50));
                records.forEach(r -> System.out.println(r.value()));
                try {
                    consumer.commitSync();
                } catch (KafkaException e) {
                    System.err.println(e); // The next commit includes it.
                }
            }
        }
    }
}
