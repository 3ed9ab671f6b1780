package io.github.minikafka;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster for JUnit 5: in a static field with {@code @RegisterExtension} for a class, in another field for each test.
 * If a test fails, it prints the audit. A test fails if an accident of it never happened, or an expectation is unmet.
 */
public final class MinikafkaExtension extends Minikafka
        implements BeforeAllCallback, BeforeEachCallback, AfterTestExecutionCallback, AfterEachCallback {

    /** Starts three brokers. Options are those of {@code minikafka serve}, such as {@code --topic=orders:6}. */
    public MinikafkaExtension(String... options) {
        super(options);
    }

    /** JUnit closes the cluster together with the first context that uses it: that of the class, or that of one test. */
    @Override
    public void beforeAll(ExtensionContext context) {
        context.getStore(ExtensionContext.Namespace.create(MinikafkaExtension.class))
                .getOrComputeIfAbsent(this, key -> (Resource) this::close);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        beforeAll(context);
        setUp = false;
    }

    @Override
    public void afterTestExecution(ExtensionContext context) {
        if (context.getExecutionException().isPresent()) {
            System.err.println("Audit of Kafka: " + audit());
        }
        finishAccidents();
    }

    /** This follows the test's {@code @AfterEach} methods, which may flush a producer, or look at the audit. */
    @Override
    public void afterEach(ExtensionContext context) {
        if (setUp) {
            finishTest();
        }
    }

    /** JUnit closes the first kind until 5.12, and asks for the second since 5.13. */
    @SuppressWarnings("deprecation")
    private interface Resource extends ExtensionContext.Store.CloseableResource, AutoCloseable {
        @Override
        void close();
    }
}
