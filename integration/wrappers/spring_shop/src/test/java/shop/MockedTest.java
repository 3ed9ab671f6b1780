package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.Mockito.CALLS_REAL_METHODS;
import static org.mockito.Mockito.mockConstruction;
import static org.mockito.Mockito.mockStatic;

import io.github.minikafka.Minikafka;
import java.nio.file.Files;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mockito.ScopedMock;

/** What a test mocks does not reach minikafka. This test needs no Spring, but Spring Boot brings Mockito. */
class MockedTest {
    static List<Named<Supplier<ScopedMock>>> mocks() {
        return List.of(
                Named.of("a date", () -> frozenAt(Instant.parse("2000-01-01T00:00:00Z"))),
                Named.of("Instant", () -> mockStatic(Instant.class)),
                Named.of("Files", () -> mockStatic(Files.class)),
                Named.of("CompletableFuture", () -> mockStatic(CompletableFuture.class)),
                Named.of("ProcessBuilder", () -> mockConstruction(ProcessBuilder.class)));
    }

    static ScopedMock frozenAt(Instant time) {
        var clock = mockStatic(Instant.class, CALLS_REAL_METHODS);
        clock.when(Instant::now).thenReturn(time);
        return clock;
    }

    @ParameterizedTest
    @MethodSource("mocks")
    @SuppressWarnings("try")
    void checksStillRun(Supplier<ScopedMock> mock) {
        try (var mocked = mock.get(); var kafka = new Minikafka("--brokers=1", "--topic=orders:1")) {
            assertEquals(kafka.bootstrapServers(), kafka.clientProperties().get("bootstrap.servers"));
            kafka.expect("orders", "order-1", "order-2", "order-3");
            kafka.sent("orders", "order-1", null);
            kafka.produce("orders", "order-1", "order-3", "order-2");
            // These calls come after their records, so they promise no order. With a date in the past, they would.
            kafka.sent("orders", "order-2", null);
            kafka.sent("orders", "order-3", null);
            assertEquals(List.of(), kafka.report().findings());
            kafka.sent("orders", "order-4", null);
            String failure = assertThrows(AssertionError.class, kafka::finishTest).getMessage();
            assertTrue(failure.contains("MockedTest.java") && failure.contains("Lost: \"order-4\""), failure);
        }
    }
}
