package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** The producer and the listener of a cached context follow from cluster to cluster. */
@SpringBootTest(properties = "shipping=true")
class CarefulShopTest {
    static final Minikafka kafka = new Minikafka("--set=auto.create.topics.enable=false");

    @DynamicPropertySource
    static void kafka(DynamicPropertyRegistry registry) {
        registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
    }

    @Autowired
    Shop shop;

    void ship(String item) throws InterruptedException {
        shop.shipped.clear();
        shop.order(item);
        assertEquals(item, shop.shipped.poll(60, TimeUnit.SECONDS));
    }

    @TestFactory
    Stream<DynamicTest> orderIsShipped() {
        return Explore.explore(kafka, fresh -> ship("a book"), "--runs=3");
    }

    @AfterEach
    void clusterIsBack() {
        shop.order("a pen");
        assertEquals(List.of("a pen"), kafka.values("orders"));
    }
}
