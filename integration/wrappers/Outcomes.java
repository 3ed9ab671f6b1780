package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs suites in which some tests must fail. */
public final class Outcomes {
    private Outcomes() {}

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
