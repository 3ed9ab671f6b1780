import static org.junit.jupiter.api.Assertions.*;

import io.github.minikafka.*;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.opentest4j.TestAbortedException;
import shop.Outcomes;

/** Classes that share the cluster of their base class: .ci/packages java. */
class SharedTest {
    static class Base {
        @RegisterExtension
        static final MinikafkaExtension kafka = new MinikafkaExtension("--topic=orders:1", "--topic=bills:1");

        @Test
        void inheritsNothing() {
            kafka.expect("orders", "a book");
            kafka.produce("orders", "a book");
            assertEquals(0, kafka.report("orders").findings().size());
        }
    }

    static class First extends Base {
        @Test
        void checksEarly() {
            kafka.accident(Accident.Kind.CRASH_BEFORE_REPLICATION, "orders", 0);
            kafka.requireNoLoss();
            kafka.run("produce", "orders", "a pen", "--acks=1");
        }
    }

    static class Second extends Base {
        @BeforeAll
        static void expectForTheClass() {
            kafka.expect("bills", 1);
        }

        @Test
        void expectsAnEarlierRecord() {
            assertEquals(1, kafka.records("orders").size());
            kafka.expect("orders", "a book");
        }

        @Test
        void meetsTheExpectationOfTheClass() {
            WrapperTest.assertFails("bills", kafka::requireNoLoss);
            kafka.produce("bills", "12 EUR");
            kafka.requireNoLoss();
        }
    }

    static class Third extends Base {}

    @Test
    void subclasses() {
        Outcomes.require(4, Map.of("checksEarly()", "a pen", "expectsAnEarlierRecord()", "1 missing"), Base.class, First.class, Second.class);
        assertThrows(AssertionError.class, Base.kafka::topics); // It has ended with the last test.

        String address = Base.kafka.bootstrapServers();
        Outcomes.require(1, Map.of(), Third.class); // Surefire starts JUnit anew for each class of a fork, and for a rerun.
        assertEquals(address, Base.kafka.bootstrapServers());
    }

    static class WithoutClients {
        @RegisterExtension
        static final MinikafkaExtension kafka = new MinikafkaExtension("--brokers=1");

        @Test
        void connectsNoClient() {
            assertEquals(List.of(), kafka.topics());
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void guardsItsPortUntilJUnitStartsAnew() throws Exception {
        var address = new InetSocketAddress("127.0.0.1", URI.create("//" + WithoutClients.kafka.bootstrapServers()).getPort());
        for (int start = 0; start < 2; start++) {
            Outcomes.require(1, Map.of(), WithoutClients.class);
            try (var intruder = new Socket()) {
                intruder.setReuseAddress(false);
                assertThrows(BindException.class, () -> intruder.bind(address));
            }
        }
    }

    static class StaticProducer {
        @RegisterExtension
        static final MinikafkaExtension kafka = new MinikafkaExtension("--brokers=1", "--topic=jobs:1", "--first-producer-id", "7");
        static final KafkaProducer<String, String> service = producer();

        static KafkaProducer<String, String> producer() {
            return new KafkaProducer<>(kafka.clientProperties(), new StringSerializer(), new StringSerializer());
        }

        @Test
        void sharesAPartitionWithANewProducer() throws Exception {
            service.send(new ProducerRecord<>("jobs", "first")).get();
            try (var fixtures = producer()) {
                fixtures.send(new ProducerRecord<>("jobs", "fixture")).get();
            }
            service.send(new ProducerRecord<>("jobs", "last")).get();
            assertEquals(List.of("first", "fixture", "last"), kafka.values("jobs"));
        }
    }

    @Test
    void aStaticProducerOutlivesItsCluster() {
        try {
            for (int start = 0; start < 3; start++) {
                Outcomes.require(1, Map.of(), StaticProducer.class);
            }
        } finally {
            StaticProducer.service.close();
        }
    }

    @Test
    void aSkippedTestExcusesNoOverlappingOne() {
        try (var kafka = new Minikafka("--brokers=1", "--topic=orders:1")) {
            var tests = TestLifecycle.of(kafka);
            tests.beforeTest();
            tests.beforeTest();
            kafka.expect("orders", "a book");
            tests.afterTest(null);
            WrapperTest.assertFails("a book", () -> tests.afterTest(new TestAbortedException()));

            tests.beforeTest();
            kafka.expect("orders", "a pen");
            assertDoesNotThrow(() -> tests.afterTest(new TestAbortedException()));
        }
    }

    static void loseABook(Minikafka kafka) {
        kafka.accident(Accident.Kind.CRASH_BEFORE_REPLICATION, "orders", 0);
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers(), "acks", "1");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "a book"));
        }
        kafka.run("accident", "wait");
    }

    static class SkipsAlone {
        @RegisterExtension
        final MinikafkaExtension kafka = new MinikafkaExtension("--topic=orders:1");

        @Test
        void losesAndSkips() {
            loseABook(kafka);
            throw new TestAbortedException();
        }
    }

    @Test
    void aSkippedTestAnswersForItsLossOnlyOnASharedCluster() {
        try (var kafka = new Minikafka("--topic=orders:1")) {
            var tests = TestLifecycle.of(kafka);
            tests.beforeTest();
            loseABook(kafka);
            WrapperTest.assertFails("a book", () -> tests.afterTest(new TestAbortedException()));
        }
        Outcomes.require(0, Map.of(), SkipsAlone.class);
    }

    @Test
    void anAbandonedRecordIsNamed() {
        PrintStream before = System.err;
        var log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log));
        try (var kafka = new Minikafka("--topic=orders:1")) {
            kafka.accident(Accident.Kind.WRITE_REFUSED, "orders", 0);
            WrapperTest.assertFails("INVALID_RECORD", () -> kafka.produce("orders", "a cup"));
            kafka.requireNoLoss();
        } finally {
            System.setErr(before);
        }
        assertTrue(log.toString().matches("(?s).*to expect.*a cup.*"), log::toString);
    }
}
