import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.*;

import io.github.minikafka.*;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

/** Tests of the installed package for Java: .ci/packages java. */
class WrapperTest {
    static final String ODD = "é\n\"\\<😀, :]";
    static final byte[] BYTES = {-1, 0};

    @RegisterExtension
    MinikafkaExtension kafka = new MinikafkaExtension(Options.topic("orders", 1), Options.user("alice", "secret"), Options.tls());

    static void assertFails(String part, Executable call) {
        String message = assertThrows(Throwable.class, call).getMessage();
        assertTrue(message.contains(part), message);
    }

    @Test
    void records() {
        kafka.createTopic("bills", 2, 2, Map.of("max.message.bytes", 1000));
        assertEquals(2, kafka.partitions("bills").get(1).replicas().size());
        kafka.produce("bills/1", List.of(new Message(BYTES, BYTES, new Message.Header(ODD, BYTES))));
        Message record = kafka.records("bills").get(0);
        Message.Header header = record.headers().get(0);
        assertArrayEquals(new byte[][] {BYTES, BYTES, BYTES}, new byte[][] {record.key(), record.value(), header.value()});
        assertEquals(List.of(ODD, 1, 0L), List.of(header.key(), record.partition(), record.offset()));
        kafka.produce("orders", ODD, "", null);
        assertEquals(Arrays.asList(ODD, "", null), kafka.values("orders"));
        assertFails("MESSAGE_TOO_LARGE", () -> kafka.produce("bills", "x".repeat(2000)));
        kafka.deleteTopic("bills");
        assertEquals(List.of("orders"), kafka.topics());
    }

    @Test
    void expect() {
        kafka.expect("orders", ODD);
        kafka.produce("orders", ODD);
        kafka.requireNoLoss();
        kafka.createTopic("bills", 1);
        kafka.expect("bills", 2);
        assertEquals(2, kafka.report().find(Finding.Kind.MISSING).get(0).count());
        assertEquals(1, kafka.report().producers().get(0).acknowledged());
        assertFails("bills", kafka::requireNoLoss);
        kafka.accept("missing");
    }

    @Test
    void accident() {
        Accident accident = kafka.accident(
                Accident.Kind.CRASH_BEFORE_REPLICATION, "orders", Accident.nth(2), Accident.outage(Duration.ofMillis(10)));
        kafka.produce("orders", "a book");
        assertFalse(accident.happened());
        kafka.run("produce", "orders", "a pen", "--acks=1");
        accident.await();
        assertTrue(accident.happened());
        assertEquals(List.of("a pen"), kafka.report().lost().get(0).values());
        assertFails("a pen", kafka::requireNoLoss);
        Accident disarmed = kafka.accident(Accident.Kind.PAUSE, "group:readers", Accident.request("JoinGroup"));
        disarmed.end();
        assertFalse(disarmed.happened());
    }

    @Test
    void readingAgain() {
        kafka.produce("orders", "a book", "a pen", "a lamp");
        assertEquals(1, kafka.search("orders", "pen").get(0).offset());
        kafka.resetGroupToEnd("readers", "orders/0");
        kafka.waitGroupCaughtUp("readers");
        assertEquals(3, kafka.group(kafka.groups().get(0).id()).offset("orders", 0));
        kafka.resetGroup("readers", Instant.EPOCH);
        assertEquals(0, kafka.groups().get(0).offset("orders", 0));
        kafka.resetGroup("readers", 1);
        assertEquals(1, kafka.groups().get(0).offset("orders", 0));
        kafka.resetGroupToStart("readers");
        assertEquals(0, kafka.groups().get(0).offset("orders", 0));
        kafka.deleteGroup("readers");
        kafka.emptyTopic("orders");
        assertEquals(List.of(0, 0), List.of(kafka.groups().size(), kafka.records("orders").size()));
    }

    @Test
    void nodes() {
        kafka.setWaitTimeout(Duration.ofMinutes(1));
        Node first = kafka.waitLeader("orders", 0);
        first.pause();
        kafka.waitIsr("orders", 0, kafka.broker((first.id() + 1) % 3), kafka.broker((first.id() + 2) % 3));
        first.crash();
        assertEquals("crashed", kafka.status().brokers().get(first.id()).state());
        first.restart();
        kafka.waitHealthy();
        assertEquals(first.id(), kafka.elect("orders", 0, false).id());
        Node added = kafka.addBroker();
        kafka.moveLeader("orders", 0, added);
        kafka.moveCoordinator("readers", added);
        kafka.moveTransactionCoordinator("copy", added);
        assertEquals(List.of(3, 3, 3),
                List.of(kafka.leader("orders", 0).id(), kafka.coordinator("readers").id(), kafka.transactionCoordinator("copy").id()));
        kafka.removeBroker(added);
        assertEquals(List.of(3, 0, 0),
                List.of(kafka.status().brokers().size(), kafka.groups().size(), kafka.transactions().size()));
    }

    @Test
    void faults() {
        Node a = kafka.broker(0);
        Node b = kafka.broker(1);
        kafka.hold("orders", 0);
        kafka.release("orders", 0);
        b.disconnect();
        b.disk(Disk.slowWrites(Duration.ofMillis(2)));
        kafka.delay(a, b, Duration.ofNanos(10_000), Duration.ZERO);
        kafka.lose(a, b, 0.1);
        kafka.cut(b, kafka.controller(0));
        kafka.split(a, b);
        a.isolate();
        assertEquals(2_000_000, kafka.status().brokers().get(1).json().get("disk").get("slow_writes_ns").number());
        assertEquals(10_000, kafka.status().json().get("slow").list().get(0).get("delay_ns").number());
        kafka.heal();
        List<String> events = kafka.events(0).stream().map(Event::name).collect(toList());
        assertTrue(events.containsAll(List.of("hold", "release", "disconnect", "lose", "cut", "split", "heal")), events::toString);
        assertNotEquals(List.of(), kafka.chaos(Duration.ofHours(1), 7));
        assertEquals(List.of(), kafka.chaos(Duration.ZERO, 0));
    }

    @Test
    void secureClientMeetsAFault() throws Exception {
        assertEquals("SASL_SSL", kafka.clientProperties().get("security.protocol"));
        Fault unused = kafka.fault(Fault.always(), Fault.delayAnswer(Fault.UNTIL_REMOVED));
        assertEquals(0, unused.hits());
        unused.remove();
        Fault fault = kafka.fault(Fault.api("Produce"), Fault.effect(Fault.Effect.LOSE_ANSWER));
        try (var producer = new KafkaProducer<>(kafka.clientProperties(), new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("orders", "a book")).get();
        }
        fault.await(1);
        assertEquals(List.of(1, 1), List.of(fault.hits(), kafka.stats().get(0).json().get("duplicates").integer()));
        kafka.requireNoLoss();
    }

    @Test
    void stateOfClients() {
        var config = kafka.clientProperties();
        config.putAll(Map.of("client.id", "shop", "transactional.id", "copy", "group.id", "readers", "auto.offset.reset", "earliest"));
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", 0, null, "a book"));
            producer.flush();
            consumer.subscribe(List.of("orders"));
            assertEquals(1, consumer.poll(Duration.ofMinutes(1)).count());
            consumer.commitSync();

            Transaction transaction = kafka.transactions().get(0);
            assertEquals(List.of("copy", "Ongoing"), List.of(transaction.id(), transaction.state()));
            Group group = kafka.groups().get(0);
            assertEquals(List.of("readers", 1L, -1L), List.of(group.id(), group.offset("orders", 0), group.offset("other", 0)));
            assertTrue(group.members().get(0).assigned("orders").contains(0));
            assertEquals("shop", kafka.stats().get(0).clientId());
            assertTrue(kafka.events(0).get(0).time().isBefore(OffsetDateTime.now()));
        }
    }

    @Test
    void versions() {
        try (Minikafka old = new Minikafka(Options.brokers(1), Options.kafkaVersion("2.8"))) {
            old.broker(0).shutdown();
            old.broker(0).restartAs("3.9");
            old.broker(0).shutdown();
            old.broker(0).restartAt("localhost:0");
            assertTrue(old.run("events").contains("speaks as Kafka 3.9 at localhost:"));
        }
    }

    @Test
    void errors() {
        assertFails("unknown node", () -> kafka.broker(9).crash());
        assertFails("no.such.config", () -> new Minikafka(Options.config("no.such.config", 1)));
        Minikafka other = new Minikafka(Options.brokers(2));
        other.accident(Accident.Kind.PAUSE, "group:readers");
        assertFails("never happened", other::close);
        other.close();
        assertFalse(Files.exists(other.clientFiles()));
    }
}
