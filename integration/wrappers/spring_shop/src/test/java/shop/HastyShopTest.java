package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.Minikafka;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.utils.ContainerTestUtils;

/** An application with a listener, whose producer does not wait, gets exactly the findings that its own count shows. */
@SpringBootTest(properties = {"spring.kafka.producer.properties.linger.ms=200", "logging.level.org.springframework.kafka=off"})
@EmbeddedMinikafka(count = 3, topics = "orders", partitions = 1, brokerProperties = "min.insync.replicas=2")
class HastyShopTest {
    static final boolean ALL = "all".equals(System.getenv("MINIKAFKA_CI"));
    static final List<String> IDS = List.of("order-001", "order-002");

    // Of the current run:
    static final BlockingQueue<String> received = new LinkedBlockingQueue<>();
    final List<String> delivered = new CopyOnWriteArrayList<>();
    final List<String> failed = new CopyOnWriteArrayList<>();

    @TestConfiguration
    static class Packing {
        @KafkaListener(id = "packing", topics = "orders", properties = "auto.offset.reset=earliest")
        void pack(String order) throws InterruptedException {
            Thread.sleep(100); // The listener is slow, so that it still has records when the test returns.
            received.add(order);
        }
    }

    @Autowired
    Minikafka kafka;

    @Autowired
    KafkaTemplate<String, String> template;

    @Autowired
    KafkaListenerEndpointRegistry listeners;

    @BeforeEach
    void waitForTheListener() {
        ContainerTestUtils.waitForAssignment(listeners.getListenerContainer("packing"), 1);
    }

    static IntStream repetitions() {
        return IntStream.range(0, ALL ? 10 : 1);
    }

    @ParameterizedTest
    @MethodSource("repetitions")
    void findingsAreTrue(int repetition) {
        List<String> losing = new ArrayList<>();
        try (var runs = Outcomes.runsOf(kafka, this::order, "--strict", "--outage=1s", ALL ? "--skip=pause" : StrictShopTest.FEW)) {
            runs.filter(run -> run.getDisplayName().matches("without-faults|\\S+@\\S+")).forEach(run -> {
                losing.addAll(failed);
                compare(run);
            });
        }
        assertFalse(losing.isEmpty(), "no accident has made a send fail");
        assertTrue(listeners.getListenerContainer("packing").isRunning());
    }

    void order(Minikafka fresh) throws InterruptedException {
        assertEquals(List.of(), List.copyOf(received), "the listener has records of an earlier run");
        for (String id : IDS) {
            template.send("orders", id).whenComplete((result, error) -> (error == null ? delivered : failed).add(id));
            fresh.sent("orders", id, null);
        }
        if (fresh.firstRun()) {
            assertEquals(IDS.get(0), received.poll(60, TimeUnit.SECONDS));
        }
    }

    /** The stream is lazy, so this follows each run. */
    void compare(DynamicTest run) {
        String verdict = verdictOf(run);
        String message = run.getDisplayName() + ": " + verdict;
        assertFalse(listeners.getListenerContainer("packing").isRunning(), message);
        assertEquals(IDS.size(), delivered.size() + failed.size(), "a send outlives its run, " + message);
        assertEquals(failed.isEmpty(), verdict.isEmpty(), message);
        assertEquals(failed, IDS.stream().filter(id -> verdict.matches("(?s).*Lost: [^\\n]*" + id + ".*")).toList(), message);
        assertFalse(verdict.contains("Duplicated") || verdict.contains("Reordered"), message);
        received.clear();
        delivered.clear();
        failed.clear();
    }

    static String verdictOf(DynamicTest run) {
        try {
            run.getExecutable().execute();
            return "";
        } catch (TestAbortedException accidentHasNotHappened) {
            return "";
        } catch (Throwable failure) {
            return failure.getMessage();
        }
    }
}
