import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.MinikafkaExtension;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A real consumer reads what the cluster has produced, and the cluster shows its commit. */
class ReadersTest {
    @RegisterExtension
    MinikafkaExtension kafka = new MinikafkaExtension("--topic=orders:1");

    @Test
    void commitSurvivesACrash() {
        kafka.produce("orders", "a book");
        var config = kafka.clientProperties();
        config.putAll(Map.of("group.id", "readers", "auto.offset.reset", "earliest"));

        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("orders"));
            assertEquals("a book", consumer.poll(Duration.ofSeconds(30)).iterator().next().value());
            consumer.commitSync();
        }

        kafka.coordinator("readers").crash();
        kafka.coordinator("readers"); // waits for the next one
        assertEquals(1, kafka.committedOffset("readers", "orders", 0));
    }
}
