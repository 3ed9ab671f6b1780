package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.spring.EmbeddedMinikafka;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.utils.KafkaTestUtils;

@SpringBootTest
@EmbeddedMinikafka(topics = "orders")
class InjectedBrokerTest {
    @Test
    void readsBack(@Autowired Shop shop, @Autowired EmbeddedKafkaBroker broker, @Autowired ConsumerFactory<String, String> consumers) {
        shop.order("a book");
        try (var consumer = consumers.createConsumer("readers", "")) {
            broker.consumeFromAnEmbeddedTopic(consumer, "orders");
            assertEquals("a book", KafkaTestUtils.getSingleRecord(consumer, "orders").value());
        }
    }
}
