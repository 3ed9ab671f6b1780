import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static shop.Outcomes.runsOf;

import io.github.minikafka.Finding;
import io.github.minikafka.Minikafka;
import io.github.minikafka.MinikafkaExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The calls of sent reach the cluster before each verdict: .ci/packages java. */
class SentTest {
    private static final String ODD = "é\n\"\\<😀";

    @RegisterExtension
    static MinikafkaExtension kafka = new MinikafkaExtension("--topic=orders:1");

    @Test
    void findings() {
        kafka.sent("orders", "order-1", null);
        kafka.sent("orders", "order-2", null);
        kafka.sent("orders", "order-3", new IOException("it has failed"));
        kafka.sent("orders", ODD, null);
        kafka.produce("orders", "order-2", "{\"id\": \"order-1\"}", ODD, ODD);
        List<Finding.Kind> kinds = kafka.report().findings().stream().map(Finding::kind).collect(Collectors.toList());
        assertEquals(List.of(Finding.Kind.DUPLICATED, Finding.Kind.REORDERED), kinds);
        kafka.sent("orders", "order-4", null);
        String failure = assertThrows(AssertionError.class, kafka::finishTest).getMessage();
        assertTrue(failure.matches("(?s)SentTest.java:\\d+: Lost: \"order-4\" in orders.*"), failure);
        assertThrows(IllegalArgumentException.class, () -> kafka.sent("orders", "", null));
    }

    @Test
    void manyCallsOfSeveralThreads() {
        Exception error = new IOException("it has failed");
        IntStream.range(0, 60_000).parallel().forEach(i -> kafka.sent("orders", "order-" + i, error));
        assertTrue(kafka.audit().replaceAll("\\s+", " ").contains("Sends reported: 0 succeeded, 60000 failed."));
    }

    @Test
    void commandsNeedNoThreadOfTheCommonPool() {
        int workers = ForkJoinPool.getCommonPoolParallelism();
        Semaphore busy = new Semaphore(0);
        Semaphore released = new Semaphore(0);
        for (int i = 0; i < workers; i++) {
            ForkJoinPool.commonPool().execute(() -> {
                busy.release();
                released.acquireUninterruptibly();
            });
        }
        try {
            assertTimeoutPreemptively(Duration.ofMinutes(1), () -> {
                busy.acquire(workers);
                kafka.produce("orders", "order-1");
            });
        } finally {
            released.release(workers);
        }
    }

    static void sell(Minikafka cluster) {
        cluster.produce("orders", "order-1");
        cluster.sent("orders", "order-1", null);
        cluster.sent("orders", "order-2", null);
    }

    @Test
    void exploreGetsTheLastCall() {
        try (var runs = runsOf(SentTest::sell, "--topic=orders:1")) {
            DynamicTest run = runs.toArray(DynamicTest[]::new)[0];
            assertTrue(assertThrows(AssertionError.class, run.getExecutable()).getMessage().contains("Lost: \"order-2\""));
        }
    }
}
