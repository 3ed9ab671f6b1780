package shop;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Minikafka;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CyclicBarrier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** A call of destroy does not take the brokers from a test or class that runs in parallel. */
class ParallelDestroyTest {
    private static final CyclicBarrier BOTH = new CyclicBarrier(2);

    @SpringJUnitConfig(DestroyTest.NoBeans.class)
    @EmbeddedMinikafka(topics = "parallel")
    @Execution(ExecutionMode.CONCURRENT)
    abstract static class Parallel {
        static void destroyDuringUse(EmbeddedKafkaBroker broker) throws Exception {
            BOTH.await(60, SECONDS);
            broker.destroy();
            BOTH.await(60, SECONDS);
        }

        static void useDuringDestroy(Minikafka kafka) throws Exception {
            BOTH.await(60, SECONDS);
            BOTH.await(60, SECONDS);
            assertEquals(List.of("running"), DestroyTest.states(kafka));
        }
    }

    static class Methods extends Parallel {
        @Test
        void destroys(@Autowired EmbeddedKafkaBroker broker) throws Exception {
            destroyDuringUse(broker);
        }

        @Test
        void uses(@Autowired Minikafka kafka) throws Exception {
            useDuringDestroy(kafka);
        }
    }

    @Test
    void methods() {
        Outcomes.require(2, Map.of(), Methods.class);
    }

    static class Ends extends Parallel {
        @Test
        void passes() {}

        @AfterAll
        static void tidy(@Autowired EmbeddedKafkaBroker broker) throws Exception {
            destroyDuringUse(broker);
        }
    }

    static class Begins extends Parallel {
        @BeforeAll
        static void fill(@Autowired Minikafka kafka) throws Exception {
            useDuringDestroy(kafka);
        }

        @Test
        void passes() {}
    }

    @Test
    void classes() {
        Outcomes.require(2, Map.of(), Ends.class, Begins.class);
    }
}
