import static io.github.minikafka.Explore.explore;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import shop.Outcomes;

/** A test may leave the runs of explore to a method that it inherits, or to one of an outer class. */
class HelpersExploreTest {
    private static final String[] ONE_CRASH = {"--topic=orders:1", "--only=crash-before-replication@orders/0#1"};

    interface Helpers {
        default void assertSomeRunFails(Stream<DynamicTest> runs) {
            try (runs) {
                assertThrows(AssertionError.class, () -> assertAll(runs.map(DynamicTest::getExecutable)));
            }
        }
    }

    abstract static class Base implements Helpers {}

    static class WithHelper extends Base {
        @Test
        void inherited() {
            assertSomeRunFails(explore(ExploreTest::sell, ONE_CRASH));
        }

        @Nested
        class Inner {
            @Test
            void outer() {
                assertSomeRunFails(explore(ExploreTest::sell, ONE_CRASH));
            }
        }
    }

    static class WithUnusedHelper extends Base {
        @Test
        void plain() {
            explore(ExploreTest::sell, ONE_CRASH);
        }
    }

    interface LongerName {
        default Executable getExecutablePath() {
            return () -> DynamicTest.dynamicTest("unused", () -> {});
        }
    }

    interface OtherType {
        default String getExecutable(String name) {
            return DynamicTest.dynamicTest(name, () -> {}).getDisplayName();
        }
    }

    interface OtherClass {
        default Executable getExecutable() {
            return () -> {};
        }
    }

    static class WithSimilarMethods implements LongerName, OtherType, OtherClass {
        @Test
        void similar() {
            explore(kafka -> fail(), Stream.of(ONE_CRASH).toArray(String[]::new));
        }
    }

    @Test
    void suite() {
        var failures = Map.of("plain()", "Lost: ", "similar()", "fails without faults");
        Outcomes.require(2, failures, WithHelper.class, WithUnusedHelper.class, WithSimilarMethods.class);
    }
}
