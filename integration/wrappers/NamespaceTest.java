package io.github.minikafka.shop;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.MinikafkaExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Our package is the namespace of a whole account, so the tests of its other projects are below it: .ci/packages java. */
class NamespaceTest {
    @RegisterExtension
    static MinikafkaExtension kafka = new MinikafkaExtension("--topic=orders:1");

    @Test
    void failureBeginsWithTheLineOfTheTest() {
        kafka.sent("orders", "order-1", null);
        String failure = assertThrows(AssertionError.class, kafka::finishTest).getMessage();
        assertTrue(failure.startsWith("NamespaceTest.java:"), failure);
    }
}
