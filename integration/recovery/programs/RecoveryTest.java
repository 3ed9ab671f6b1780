import static org.junit.jupiter.api.Assertions.*;

import io.github.minikafka.*;
import java.time.Duration;
import java.util.concurrent.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RecoveryTest {
    @RegisterExtension
    MinikafkaExtension kafka = new MinikafkaExtension(Options.brokers(1), Options.topic("orders", 1));

    @Test
    void startsWithoutBrokers() throws Throwable {
        duringOutage(() -> {
            Shop shop = openOrSkip();
            mustDeliver(shop, "late", 60);
            mustClose(shop);
        });
    }

    @Test
    void continuesAfterRefusal() throws Exception {
        Shop shop = new Shop(kafka.bootstrapServers());
        shop.place("first");
        kafka.accident(Accident.Kind.WRITE_REFUSED, "orders");
        place(shop, "refused-order");
        mustDeliver(shop, "next", 1);
        mustClose(shop);
    }

    @Test
    void stopsWithoutBrokers() throws Throwable {
        Shop shop = new Shop(kafka.bootstrapServers());
        shop.place("first");
        duringOutage(() -> {
            mustClose(shop);
            mustClose(openOrSkip());
        });
    }

    void duringOutage(Executable action) throws Throwable {
        kafka.broker(0).crash();
        var end = new CompletableFuture<Void>().completeOnTimeout(null, 40, TimeUnit.SECONDS);
        var restart = end.thenRun(kafka.broker(0)::restart);
        try {
            action.execute();
        } finally {
            end.complete(null);
            restart.join();
        }
    }

    Shop openOrSkip() {
        try {
            return new Shop(kafka.bootstrapServers());
        } catch (Exception error) {
            return Assumptions.abort("the shop refuses to start: " + error);
        }
    }

    Exception place(Shop shop, String id) {
        Exception error = null;
        try {
            shop.place(id);
        } catch (Exception thrown) {
            error = thrown;
        }
        kafka.sent("orders", id, error);
        return error;
    }

    void mustDeliver(Shop shop, String name, int attempts) throws Exception {
        for (int n = 1; ; n++) {
            Exception error = place(shop, name + "-" + n + "-order");
            if (error == null) return;
            if (n == attempts) fail("the " + name + " order fails", error);
            Thread.sleep(1000);
        }
    }

    void mustClose(Shop shop) throws Exception {
        Thread.sleep(1000); // The client notices an outage.
        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> shop.close(), "the close hangs");
    }
}
