import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import io.github.minikafka.MinikafkaExtension;
import io.github.minikafka.TestLifecycle;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import shop.Outcomes;

/** A test fails if the cluster's process dies before sent or expect is checked, and only then: .ci/packages java. */
class DeadClusterTest {
    /** This option tells the process of these tests from the JVM's other children. */
    static final String TOPIC = "--topic=doomed:1";
    static final String DIED = "has died with exit code 137";

    static void kill() {
        List<ProcessHandle> found = ProcessHandle.current().children()
                .filter(child -> child.info().commandLine().orElse("").contains(TOPIC)).collect(Collectors.toList());
        assertEquals(1, found.size());
        found.get(0).destroyForcibly();
        assertTimeoutPreemptively(Duration.ofMinutes(1), () -> found.get(0).onExit().join());
    }

    static class Unchecked {
        @RegisterExtension
        MinikafkaExtension kafka = new MinikafkaExtension("--brokers=1", TOPIC);

        @Test
        void expect() {
            kafka.expect("doomed", 1);
            kill();
        }

        @Test
        void sentAfterACheck() {
            kafka.produce("doomed", "order-1");
            kafka.sent("doomed", "order-1", null);
            kafka.requireNoLoss();
            kafka.sent("doomed", "order-2", null);
            kill();
        }

        @Test
        void sentInACallback() {
            kill();
            CompletableFuture.completedFuture("order-1").thenAccept(id -> kafka.sent("doomed", id, null));
        }

        @Test
        void sentAsACommand() {
            kafka.run("sent", "doomed", "order-1");
            kill();
        }
    }

    static class Checked {
        @RegisterExtension
        MinikafkaExtension kafka = new MinikafkaExtension("--brokers=1", TOPIC);

        void killAfter(Runnable check) {
            kafka.expect("doomed", 1);
            kafka.produce("doomed", "order-1");
            kafka.sent("doomed", "order-1", null);
            check.run();
            kill();
        }

        @Test
        void nothing() {
            kafka.produce("doomed", "order-1");
            kill();
        }

        @Test
        void requireNoLoss() {
            killAfter(kafka::requireNoLoss);
        }

        @Test
        void finishTest() {
            killAfter(kafka::finishTest);
        }

        @Test
        void skipped() {
            killAfter(() -> {});
            Assumptions.abort();
        }
    }

    @Test
    void onlyUncheckedCallsFail() {
        var failures = Map.of("expect()", DIED, "sentAfterACheck()", DIED, "sentInACallback()", DIED,
                "sentAsACommand()", DIED);
        Outcomes.require(3, failures, Unchecked.class, Checked.class);
    }

    @Test
    void aCallOutsideATestFailsTheClassOnce() {
        Minikafka kafka = new Minikafka("--brokers=1", TOPIC);
        var tests = TestLifecycle.of(kafka);
        kafka.expect("doomed", 1);
        tests.beforeTest();
        kill();
        tests.afterTest(null);
        WrapperTest.assertFails(DIED, tests::afterTestClass);
        kafka.close();
    }

    @Test
    void aLentClusterIsNotDead() {
        Explore.explore(kafka -> {
            ExploreTest.sell(kafka);
            kafka.sent("orders", "a book", null);
            kafka.finishTest();
        }, "--topic=orders:1", "--only=leader-moves@orders/0#1");
    }

    @Test
    void exploreSaysThatItHasDied() {
        WrapperTest.assertFails(DIED, () -> Explore.explore(kafka -> {
            kafka.sent("doomed", "order-1", null);
            kafka.sent("doomed", "order-2", null);
            kill();
        }, TOPIC));
    }
}
