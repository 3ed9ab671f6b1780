package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.Minikafka;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.opentest4j.TestAbortedException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;

/** A strict test gives a full verdict in the usual shapes, or warns of what it has not tested. */
@SpringBootTest
@EmbeddedMinikafka(count = 3, topics = {"orders", "gifts", "refunds"}, partitions = 1, brokerProperties = "min.insync.replicas=2")
class StrictShopTest {
    /** Only write-refused is left. */
    static final String FEW = "--skip=crash-before-write,crash-before-replication,crash-before-answer,no-leader,leader-moves,"
            + "too-few-replicas,pause,unclean-election";
    static final Map<String, String> CONFIGS = Map.of(
            "min.insync.replicas", "1", "cleanup.policy", "compact,delete", "leader.replication.throttled.replicas", "0:1,0:2");

    @TestConfiguration
    static class Topics {
        @Bean
        NewTopic bills() {
            return TopicBuilder.name("bills").partitions(1).replicas(1).build();
        }

        @Bean
        NewTopic gifts() {
            return TopicBuilder.name("gifts").replicas(1).build();
        }

        @Bean
        KafkaAdmin.NewTopics more() {
            return new KafkaAdmin.NewTopics(TopicBuilder.name("refunds").config("min.insync.replicas", "1").build());
        }

        @Bean
        NewTopic stock() {
            return TopicBuilder.name("stock").partitions(1).replicas(3).configs(CONFIGS).build();
        }
    }

    @Autowired
    Minikafka kafka;

    @Autowired
    KafkaTemplate<String, String> template;

    void send(Minikafka fresh, String topic, String... ids) {
        for (String id : ids) {
            fresh.sent(topic, id, template.send(topic, "ann", id).handle((result, error) -> error).join());
        }
    }

    /** Returns the tests that follow the runs. The last one is the summary. */
    List<DynamicTest> strictly(ThrowingConsumer<Minikafka> test, String... options) {
        List<String> all = new ArrayList<>(List.of("--strict", FEW));
        all.addAll(List.of(options));
        try (Stream<DynamicTest> runs = Outcomes.runsOf(kafka, test, all.toArray(String[]::new))) {
            return runs.filter(run -> !run.getDisplayName().matches("without-faults|write-refused@.*")).toList();
        }
    }

    static void requireFailure(String part, List<DynamicTest> ending) {
        String message = assertThrows(AssertionError.class, ending.get(0).getExecutable()).getMessage();
        assertTrue(message.contains(part), message);
    }

    @Test
    void passWithoutGapsHasOnlyASummary() throws Throwable {
        List<DynamicTest> ending = strictly(fresh -> send(fresh, "orders", "order-001", "order-002"), "--fail-on=untested");
        assertEquals(List.of("summary"), ending.stream().map(DynamicTest::getDisplayName).toList());
        ending.get(0).getExecutable().execute();
    }

    @Test
    void gapIsASkippedTest() throws Throwable {
        List<DynamicTest> ending = strictly(fresh -> send(fresh, "orders", "order-001"));
        assertTrue(ending.get(0).getDisplayName().startsWith("Not tested: the order of orders"), ending::toString);
        assertThrows(TestAbortedException.class, ending.get(0).getExecutable());
        ending.get(1).getExecutable().execute();

        requireFailure("Not tested: the order of orders", strictly(fresh -> send(fresh, "orders", "order-001"), "--fail-on=untested"));
    }

    @Test
    void runsHaveTheReplicasOfTheApplicationsTopic() {
        requireFailure("Unsafe: bills has replication factor 1", strictly(fresh -> send(fresh, "bills", "bill-001")));
    }

    @Test
    void runsHaveTheConfigsOfTheApplicationsTopic() {
        requireFailure("Unsafe: stock", strictly(fresh -> send(fresh, "stock", "item-001")));
        var configs = kafka.partition("stock", 0).json().get("configs");
        CONFIGS.forEach((name, value) -> assertEquals(value, configs.get(name).text()));
    }

    @Test
    void randomTopicThatIsDeletedGetsAccidents() {
        requireFailure("MINIKAFKA_ONLY=write-refused@", strictly(fresh -> {
            String topic = "returns-" + UUID.randomUUID();
            fresh.createTopic(topic);
            template.send(topic, "return-001").exceptionally(ignored -> null).join();
            fresh.sent(topic, "return-001", null);
            fresh.deleteTopic(topic);
        }));
    }

    @Test
    void annotationHidesNoUnsafeTopic() {
        List<DynamicTest> ending = strictly(fresh -> {
            send(fresh, "gifts", "gift-001", "gift-002");
            send(fresh, "refunds", "refund-001", "refund-002");
            if (fresh.firstRun()) {
                assertEquals(List.of("gift-001", "gift-002"), fresh.values("gifts"));
            }
        });
        requireFailure("Unsafe: gifts would have", ending);
        requireFailure("Unsafe: refunds would have", ending);
    }

    @Test
    void springsWrapperHidesNoEarlyClose() {
        requireFailure("Failed to send (cause: KafkaException: Producer is closed forcefully.)", strictly(fresh -> {
            send(fresh, "orders", "order-001");
            var factory = new DefaultKafkaProducerFactory<String, String>(template.getProducerFactory().getConfigurationProperties());
            factory.updateConfigs(Map.of("linger.ms", 60_000));
            factory.setPhysicalCloseTimeout(0);
            var sending = new KafkaTemplate<>(factory).send("orders", "order-002");
            factory.destroy();
            fresh.sent("orders", "order-002", sending.handle((result, error) -> error).join());
        }));
    }
}
