package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

/** The end of a run flushes the context's producer, so each record reaches the cluster of its own run. */
@SpringBootTest(properties = "spring.kafka.producer.properties.linger.ms=60000")
@EmbeddedMinikafka(count = 3)
class LingeringShopTest {
    @Test
    void eachRunGetsItsOwnRecord(@Autowired Minikafka kafka, @Autowired KafkaTemplate<String, String> template) {
        List<Long> offsets = new CopyOnWriteArrayList<>();
        template.send("orders", "of an earlier test");
        Explore.explore(kafka, fresh -> {
            template.send("orders", "order-001").thenAccept(result -> offsets.add(result.getRecordMetadata().offset()));
            fresh.sent("orders", "order-001", null);
        }, "--runs=1");
        assertEquals(List.of(0L, 0L, 0L), offsets);
    }
}
