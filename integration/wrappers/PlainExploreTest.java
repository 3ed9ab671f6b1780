import static io.github.minikafka.Explore.explore;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.fail;

import io.github.minikafka.Minikafka;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import shop.Outcomes;

/** A test that does not return the runs of explore to JUnit still gets their verdict. */
class PlainExploreTest {
    static class Suite {
        @ParameterizedTest(name = "careless")
        @ValueSource(strings = {"--only=crash-before-replication@orders/0#1", "--only=leader-moves@orders/0#1"})
        void losesOnlyInACrash(String run) {
            explore(ExploreTest::sell, "--topic=orders:1", run);
        }

        @Test
        void shared() {
            try (var shared = new Minikafka()) {
                explore(shared, kafka -> fail());
            }
        }

        @Test
        void inAnotherThread() {
            assertTimeoutPreemptively(Duration.ofMinutes(5), () -> {
                explore(kafka -> fail());
            });
        }

        @TestFactory
        DynamicTest factory() {
            return DynamicTest.dynamicTest("dynamic", () -> explore(kafka -> fail()));
        }

        @TestFactory
        Stream<DynamicTest> lateFactory() {
            return Stream.of("--runs=1").flatMap(runs -> explore(ExploreTest::sell, "--topic=orders:1", runs));
        }
    }

    @Test
    void suite() {
        var failures = Map.of("careless", "Lost: ", "shared()", "fails without faults", "dynamic", "fails without faults",
                "crash-before-replication@orders/0#1", "Lost: ", "summary", "Lost: ", "inAnotherThread()", "fails without faults");
        Outcomes.require(3, failures, Suite.class);
    }
}
