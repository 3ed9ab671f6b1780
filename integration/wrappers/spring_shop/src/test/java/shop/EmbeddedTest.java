package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.minikafka.Accident;
import io.github.minikafka.Minikafka;
import io.github.minikafka.Options;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;
import org.springframework.aot.generate.GeneratedFiles;
import org.springframework.aot.generate.InMemoryGeneratedFiles;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.aot.TestContextAotGenerator;

/** Suites that have come from Spring's embedded Kafka or from a container. */
class EmbeddedTest {
    abstract static class Beans {
        @Autowired
        Minikafka kafka;

        @Autowired
        KafkaTemplate<String, String> template;
    }

    @SpringBootTest(properties = {"spring.kafka.producer.acks=1", "spring.kafka.producer.properties.linger.ms=300", "topic=bills"})
    @EmbeddedMinikafka(value = 3, partitions = 1, topics = "${topic}")
    abstract static class Careless extends Beans {}

    static class Crash extends Careless {
        @Test
        void sendsWithoutWaiting() {
            template.send("bills", "first").join();
            kafka.accident(Accident.Kind.CRASH_BEFORE_REPLICATION, "bills", 0);
            kafka.requireNoLoss();
            template.send("bills", "12 EUR");
        }
    }

    @SpringBootTest(properties = "spring.kafka.admin.auto-create=false")
    @EmbeddedMinikafka(brokerProperties = {"listeners=PLAINTEXT://localhost:0", "port=9092", "log.dir=/tmp/unused"})
    static class Defaults extends Beans {
        @Test
        void topics(@Autowired EmbeddedKafkaBroker broker, @Autowired ConsumerFactory<String, String> consumers) {
            template.send("automatic", "a book").join();
            broker.addTopics("added");
            assertThrows(KafkaException.class, () -> broker.addTopics("added"));
            assertEquals(List.of(2, 2), List.of(kafka.partitions("automatic").size(), kafka.partitions("added").size()));
            assertEquals(1, broker.getBrokersAsString().split(",").length);
            try (var consumer = consumers.createConsumer("readers", "")) {
                broker.consumeFromAnEmbeddedTopic(consumer, "automatic");
                assertEquals("a book", consumer.poll(Duration.ofSeconds(60)).iterator().next().value());
            }
        }
    }

    static class Cached extends Careless {
        @Test
        void keepsItsCluster(@Autowired Environment environment) {
            assertEquals(List.of("first"), kafka.values("bills"));
            for (String name : List.of("spring.embedded.kafka.brokers", "spring.kafka.bootstrap-servers")) {
                assertEquals(kafka.bootstrapServers(), environment.getProperty(name));
                assertEquals(kafka.bootstrapServers(), System.getProperty(name));
            }
            kafka.requireNoLoss();
        }
    }

    @SpringBootTest(properties = "spring.kafka.admin.auto-create=false")
    static class Container extends Beans {
        @TestConfiguration
        static class Config {
            @Bean
            Minikafka kafka() {
                return new Minikafka(Options.brokers(1));
            }

            @Bean
            DynamicPropertyRegistrar kafkaAddress(Minikafka kafka) {
                return registry -> registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
            }
        }

        @Test
        void expectsTooMuch() {
            kafka.expect("orders", 2);
            template.send("orders", "a book").join();
        }
    }

    @EmbeddedMinikafka
    static class Plain {
        @Test
        void lacksAContext() {}
    }

    @Test
    void suite() {
        var failures = Map.of("sendsWithoutWaiting()", "12 EUR", "expectsTooMuch()", "1 missing", "lacksAContext()", "@SpringBootTest");
        Outcomes.require(2, failures, Crash.class, Defaults.class, Cached.class, Container.class, Plain.class);
        assertNull(System.getProperty("spring.embedded.kafka.brokers"));
        assertNull(System.getProperty("spring.kafka.bootstrap-servers"));
    }

    @Test
    void isLeftOutAheadOfTime() {
        var files = new InMemoryGeneratedFiles();
        new TestContextAotGenerator(files).processAheadOfTime(Stream.of(Defaults.class));
        assertFalse(files.getGeneratedFiles(GeneratedFiles.Kind.SOURCE).keySet().toString().contains("Defaults"));
    }
}
