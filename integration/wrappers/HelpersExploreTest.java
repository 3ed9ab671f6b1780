import static io.github.minikafka.Explore.explore;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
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

    @Test
    void suite() {
        Outcomes.require(2, Map.of("plain()", "Lost: "), WithHelper.class, WithUnusedHelper.class);
    }
}
