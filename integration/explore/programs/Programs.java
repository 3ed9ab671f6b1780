import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Programs on Apache Kafka's own client. The argument names one. */
public final class Programs {
    public static void main(String[] args) throws Exception {
        Programs.class.getDeclaredMethod(args[0]).invoke(null);
    }

    static Map<String, Object> config(Map<String, Object> own) {
        var config = new HashMap<>(own);
        config.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        return config;
    }

    static KafkaProducer<String, String> producer(Map<String, Object> own) {
        return new KafkaProducer<>(config(own), new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> member() {
        var config = config(Map.of("group.id", "billing", "auto.offset.reset", "earliest", "enable.auto.commit", false));
        var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("in"));
        return consumer;
    }

    static ProducerRecord<String, String> order(int i) {
        return new ProducerRecord<>("orders", i % 2, null, "order-" + i);
    }

    static void sell(Map<String, Object> config) throws Exception {
        try (var producer = producer(config)) {
            for (int i = 0; i < 6; i++) {
                producer.send(order(i)).get();
            }
        }
    }

    static void acks1() throws Exception {
        sell(Map.of("acks", "1"));
    }

    static void defaults() throws Exception {
        sell(Map.of());
    }

    static void shortClose() throws Exception {
        var producer = producer(Map.of());
        producer.send(order(0)).get();
        producer.send(order(2));
        producer.close(Duration.ofSeconds(2));
    }

    static void exactlyOnce() {
        try (var consumer = member(); var producer = producer(Map.of("transactional.id", "billing"))) {
            producer.initTransactions();
            while (true) {
                var records = consumer.poll(Duration.ofSeconds(1));
                if (!records.isEmpty()) {
                    producer.beginTransaction();
                    records.forEach(r -> producer.send(new ProducerRecord<>("orders", "billed-" + r.value())));
                    producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                }
            }
        }
    }
}
