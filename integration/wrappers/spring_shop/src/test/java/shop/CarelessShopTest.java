package shop;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.Minikafka;
import java.util.List;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@SpringBootTest(properties = "spring.kafka.producer.acks=1")
class CarelessShopTest {
    static final Minikafka kafka = new Minikafka();

    @DynamicPropertySource
    static void kafka(DynamicPropertyRegistry registry) {
        registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
    }

    @Autowired
    Shop shop;

    @Test
    void losesAnOrder() {
        try (var runs = Outcomes.runsOf(kafka, fresh -> shop.order("a book"), "--runs=1")) {
            List<DynamicTest> all = runs.toList();
            String summary = assertThrows(AssertionError.class, all.get(all.size() - 1).getExecutable()).getMessage();
            assertTrue(summary.contains("Lost: \"a book\""), summary);
            assertTrue(summary.contains("spring.kafka.producer.properties.acks=all"), summary);
        }
    }

    @Test
    void saysToNameTheCluster() {
        try (var runs = Outcomes.runsOf(fresh -> shop.order("a book"))) {
            String message = assertThrows(IllegalStateException.class, runs::toList).getMessage();
            assertTrue(message.contains("Explore.explore(kafka, test)"), message);
        }
    }
}
