package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Looks at the outcomes of tests, of which some must fail. */
public final class Outcomes {
    private Outcomes() {}

    /** Returns the runs of explore as a TestFactory gets them, so that a plain test can look at each. */
    public static Stream<DynamicTest> runsOf(ThrowingConsumer<Minikafka> test, String... options) {
        return asFactory(() -> Explore.explore(test, options));
    }

    /** Returns such runs for a shared cluster. */
    public static Stream<DynamicTest> runsOf(Minikafka shared, ThrowingConsumer<Minikafka> test, String... options) {
        return asFactory(() -> Explore.explore(shared, test, options));
    }

    /** In a thread of its own, the factory is not called by a method that returns nothing. */
    private static Stream<DynamicTest> asFactory(Supplier<Stream<DynamicTest>> factory) {
        return CompletableFuture.supplyAsync(factory, task -> new Thread(task).start()).join();
    }

    /** Runs classes in this order, and their methods by name. failures has a part of the message for each test that must fail. */
    public static void require(int passed, Map<String, String> failures, Class<?>... classes) {
        var request = LauncherDiscoveryRequestBuilder.request()
                .configurationParameter("junit.jupiter.testmethod.order.default", "org.junit.jupiter.api.MethodOrderer$MethodName")
                // These apply only to classes that ask for it with @Execution.
                .configurationParameter("junit.jupiter.execution.parallel.enabled", "true")
                .configurationParameter("junit.jupiter.execution.parallel.config.strategy", "fixed")
                .configurationParameter("junit.jupiter.execution.parallel.config.fixed.parallelism", "4");
        for (Class<?> type : classes) {
            request.selectors(DiscoverySelectors.selectClass(type));
        }
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);
        for (var failure : listener.getSummary().getFailures()) {
            String name = failure.getTestIdentifier().getDisplayName();
            if (!failures.containsKey(name)) {
                throw new AssertionError(name + " has failed", failure.getException());
            }
            assertTrue(failure.getException().toString().contains(failures.get(name)), failure.getException()::toString);
        }
        assertEquals(failures.size(), listener.getSummary().getTotalFailureCount());
        assertEquals(passed, listener.getSummary().getTestsSucceededCount());
    }
}
