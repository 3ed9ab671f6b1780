import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static shop.Outcomes.runsOf;

import io.github.minikafka.Minikafka;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** How the verdicts of explore reach JUnit. The first example of docs/JAVA.md is the test that passes. */
class ExploreTest {
    static void sell(Minikafka kafka) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers(), "acks", "1");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "a book")).get();
        }
    }

    @Test
    void findsALossOneRunAtATime() {
        try (var runs = runsOf(ExploreTest::sell, "--topic=orders:1", "--runs=1", "--parallel=2")) {
            DynamicTest[] all = runs.toArray(DynamicTest[]::new);
            DynamicTest run = all[2];
            assertEquals("crash-before-replication@orders/0#1", run.getDisplayName());
            assertTrue(assertThrows(AssertionError.class, run.getExecutable()).getMessage().contains("Lost: \"a book\""));
            DynamicTest summary = all[3];
            assertTrue(assertThrows(AssertionError.class, summary.getExecutable()).getMessage().contains("--parallel has no effect"));
        }
    }

    @Test
    void showsTheRequestLogApartFromTheError() {
        var log = new ByteArrayOutputStream();
        PrintStream stderr = System.err;
        System.setErr(new PrintStream(log));
        try (var runs = runsOf(kafka -> {
            sell(kafka);
            throw new IllegalArgumentException();
        }, "--topic=orders:1", "--log-level=debug")) {
            String error = assertThrows(IllegalStateException.class, runs::toArray).getMessage();
            assertTrue(error.contains("fails without faults"), error);
            assertFalse(error.contains("level=DEBUG"), error);
        } finally {
            System.setErr(stderr);
        }
        assertTrue(log.toString().contains("request=Produce"));
    }

    static void giveUp(Minikafka kafka) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers(), "retries", "0");
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("heartbeats", "alive")).get();
            producer.send(new ProducerRecord<>("orders", "order-001"), (metadata, error) -> kafka.sent("orders", "order-001", error));
        }
    }

    static void giveUpStrictly(String option) throws Throwable {
        try (var runs = runsOf(ExploreTest::giveUp, "--topic=orders:1", "--topic=heartbeats:1",
                "--strict", "--ignore-topic=heartbeats", "--only=leader-moves@orders/0#1", option)) {
            DynamicTest summary = runs.reduce((earlier, later) -> later).orElseThrow();
            summary.getExecutable().execute();
        }
    }

    @Test
    void strictAndItsExceptions() throws Throwable {
        String failure = assertThrows(AssertionError.class, () -> giveUpStrictly("--accept=unsafe")).getMessage();
        assertTrue(failure.contains("Undelivered: \"order-001\""), failure);
        giveUpStrictly("--accept=undelivered,unsafe");
    }

    @Test
    void keepsTheFreePortsOfASharedCluster() {
        try (var shared = new Minikafka("--listen", "127.0.0.1:0", "--topic=orders:1")) {
            String address = shared.bootstrapServers();
            try (var runs = runsOf(shared, kafka -> {})) {
                runs.findFirst();
                assertEquals(address, shared.bootstrapServers());
            }
            assertEquals(address, shared.bootstrapServers());
        }
    }

    /** No client connects, so only a guard can keep the port once the last run has ended. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void guardsThePortOfASharedClusterUntilItStartsAgain() throws Exception {
        try (var shared = new Minikafka("--brokers=1", "--topic=orders:1"); var intruder = new Socket()) {
            var address = new InetSocketAddress("127.0.0.1", URI.create("//" + shared.bootstrapServers()).getPort());
            try (var runs = runsOf(shared, kafka -> {})) {
                assertThrows(IllegalStateException.class, runs::toArray);
                intruder.setReuseAddress(false);
                assertThrows(BindException.class, () -> intruder.bind(address));
            }
        }
    }

    @Test
    void saysWhyItCannotExplore() {
        try (var runs = runsOf(kafka -> Thread.currentThread().join(), "--timeout=10ms")) {
            assertTrue(assertThrows(IllegalStateException.class, runs::toArray).getMessage().contains("was not done"));
        }
    }

    @Test
    void onlyOneRunIsTheFirst() {
        List<Boolean> answers = new ArrayList<>();
        try (var shared = new Minikafka("--topic=orders:1")) {
            try (var runs = runsOf(shared, kafka -> {
                sell(kafka);
                answers.addAll(List.of(kafka.firstRun(), shared.firstRun()));
            }, "--runs=1")) {
                runs.toArray();
            }
            assertEquals(List.of(true, true, false, false, false, false, false, false), answers);
            assertTrue(shared.firstRun());
        }
    }

    @Test
    void commandKnowsThatTheTestHasAskedForFirstRun() {
        try (var runs = runsOf(kafka -> {
            if (kafka.firstRun()) {
                sell(kafka);
            }
        }, "--topic=orders:1")) {
            String message = assertThrows(IllegalStateException.class, runs::toArray).getMessage();
            assertTrue(message.contains("Move the line with firstRun"), message);
            assertFalse(message.contains("another Minikafka"), message);
        }
    }

    @Test
    void helperThatCallsSentAgainAfterFirstRunFails() {
        try (var runs = runsOf(kafka -> {
            place(kafka, "order-001");
            if (kafka.firstRun()) {
                place(kafka, "order-002");
            }
        }, "--topic=orders:1", "--strict", "--accept=unsafe", "--outage=200ms",
                "--skip=crash-before-write,crash-before-answer,no-leader,too-few-replicas,pause,unclean-election,write-refused")) {
            String message = assertThrows(IllegalStateException.class, runs::toArray).getMessage();
            assertTrue(message.contains("only the first run calls sent for orders"), message);
        }
    }

    static void place(Minikafka kafka, String id) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", id)).get();
            kafka.sent("orders", id, null);
        }
    }
}
