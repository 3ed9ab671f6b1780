package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.minikafka.Accident;
import io.github.minikafka.Explore;
import io.github.minikafka.Minikafka;
import io.github.minikafka.Node;
import io.github.minikafka.Status;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Suites that call destroy on the injected EmbeddedKafkaBroker. */
class DestroyTest {
    static class NoBeans {}

    @SpringJUnitConfig(NoBeans.class)
    abstract static class Injected {
        @Autowired
        Minikafka kafka;

        @Autowired
        EmbeddedKafkaBroker broker;

        /** Only running brokers can show this duplicate. */
        void duplicateAndDestroy() {
            kafka.produce("orders", "order-4", "order-4");
            kafka.sent("orders", "order-4", null);
            broker.destroy();
        }
    }

    static List<String> states(Minikafka kafka) {
        return kafka.status().brokers().stream().map(Status.NodeStatus::state).toList();
    }

    static void assertDown(Minikafka kafka) {
        for (String address : kafka.bootstrapServers().split(",")) {
            String[] parts = address.split(":");
            assertThrows(IOException.class, () -> new Socket(parts[0], Integer.parseInt(parts[1])).close(), address);
        }
    }

    @EmbeddedMinikafka(count = 3, topics = "orders", partitions = 3, brokerProperties = "min.insync.replicas=2")
    static class Outage extends Injected {
        @Test
        void endsWithAfterPropertiesSet() {
            kafka.produce("orders/1", "a book");
            broker.destroy();
            broker.destroy();
            assertEquals(List.of("shut down", "shut down", "shut down"), states(kafka));
            assertEquals(List.of(), kafka.report().findings());
            assertDown(kafka);
            broker.afterPropertiesSet();
            assertEquals(List.of("a book"), kafka.values("orders/1"));
            kafka.partitions("orders").forEach(state -> assertEquals(state.replicas().get(0), state.leader()));
        }

        @Test
        void allowsReading() {
            kafka.produce("orders/2", "a cup");
            kafka.resetGroupToEnd("readers", "orders/2");
            broker.destroy();
            assertEquals(List.of("a cup"), kafka.values("orders/2"));
            assertEquals(1, kafka.committedOffset("readers", "orders", 2));
            assertEquals(List.of(), kafka.transactions());
            assertDown(kafka);
        }

        @Test
        void endsAnAccident() {
            kafka.accident(Accident.Kind.CRASH_BEFORE_REPLICATION, "orders", 0, Accident.outage(Duration.ofHours(1)));
            kafka.produce("orders/0", "a pen");
            broker.destroy();
            kafka.finishAccidents();
            assertDown(kafka);
        }

        @Test
        void hidesNothingFromExplore() {
            Explore.explore(kafka, fresh -> duplicateAndDestroy(), "--strict");
        }

        @Test
        void isPossibleWithoutAController() {
            kafka.controller(0).crash();
            broker.destroy();
            assertDown(kafka);
            kafka.controller(0).restart();
        }

        @Test
        void leavesTheFaultsOfTheTestAlone() {
            kafka.broker(0).crash();
            kafka.broker(1).pause();
            broker.destroy();
            assertDown(kafka);
            kafka.broker(2).restart();
            kafka.report();
            assertEquals(List.of("crashed", "shut down", "running"), states(kafka));
            broker.afterPropertiesSet();
            assertEquals(List.of("crashed", "running", "running"), states(kafka));
        }
    }

    @Test
    void outage() {
        Outcomes.require(5, Map.of("hidesNothingFromExplore()", "Duplicated: \"order-4\""), Outage.class);
    }

    @EmbeddedMinikafka(count = 3, topics = "orders", partitions = 2)
    static class Unreplicated extends Injected {
        @AfterEach
        void tidy() {
            broker.destroy();
        }

        void send(int partition, String id) {
            kafka.run("produce", "orders/" + partition, id, "--acks=1");
            kafka.sent("orders", id, null);
        }

        @Test
        void behindHolds() {
            for (int partition = 0; partition < 2; partition++) {
                kafka.hold("orders", partition);
                send(partition, "held-" + partition);
            }
        }

        @Test
        void behindPausedFollowers() {
            kafka.moveLeader("orders", 0, kafka.broker(0));
            kafka.moveLeader("orders", 1, kafka.broker(0));
            kafka.followers("orders", 0).forEach(Node::pause);
            send(0, "order-1");
        }
    }

    @Test
    void destroyLosesNoRecord() {
        Outcomes.require(2, Map.of(), Unreplicated.class);
    }

    /** With one instance for all tests, no constructor comes between them. */
    @EmbeddedMinikafka(topics = "orders")
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class AfterEachMethod extends Injected {
        @AfterEach
        void tidy() {
            broker.destroy();
        }

        @Test
        void loses() {
            kafka.produce("orders", "order-1");
            kafka.sent("orders", "order-1", null);
            kafka.sent("orders", "order-2", null);
        }

        @Test
        void passes() {
            kafka.produce("orders", "order-3");
            kafka.sent("orders", "order-3", null);
        }

        @Test
        void duplicates() {
            duplicateAndDestroy();
            kafka.requireNoLoss();
        }
    }

    @EmbeddedMinikafka(topics = "orders")
    static class LaterClass extends Injected {
        @BeforeAll
        static void fill(@Autowired Minikafka kafka) {
            kafka.produce("orders", "a lamp");
        }

        LaterClass(@Autowired Minikafka kafka) {
            assertEquals(List.of("running"), states(kafka));
        }

        @Test
        void first() {
            broker.destroy();
        }

        @Test
        void second() {}
    }

    @Test
    void theNextTestOrClassHasItsBrokers() {
        var failures = Map.of("loses()", "Lost: \"order-2\"", "duplicates()", "Duplicated: \"order-4\"");
        Outcomes.require(3, failures, AfterEachMethod.class, LaterClass.class);
    }

    @SpringJUnitConfig(Tidy.Announcer.class)
    @EmbeddedMinikafka(topics = "news")
    static class Tidy {
        static class Announcer implements SmartLifecycle {
            @Autowired
            Minikafka kafka;

            private boolean running;

            @Override
            public void start() {
                assertEquals(List.of("running"), states(kafka));
                running = true;
            }

            @Override
            public void stop() {
                running = false;
            }

            @Override
            public boolean isRunning() {
                return running;
            }
        }

        @Test
        void hasItsOwnBean(@Autowired List<SmartLifecycle> beans) {
            assertEquals(1, beans.size());
        }

        @AfterAll
        static void tidy(@Autowired EmbeddedKafkaBroker broker) {
            broker.destroy();
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class OneInstance extends Tidy {
        OneInstance(@Autowired Minikafka kafka) {
            assertEquals(List.of("running"), states(kafka));
        }
    }

    @SpringJUnitConfig(NoBeans.class)
    static class OtherContext {
        @Test
        void makesSpringPauseTheEarlierOne() {}
    }

    static class Resumed extends Tidy {}

    @Test
    void theBrokersComeBeforeTheConstructorAndTheBeansOfALaterClass() {
        Outcomes.require(4, Map.of(), Tidy.class, OneInstance.class, OtherContext.class, Resumed.class);
    }

    @EmbeddedMinikafka(topics = "first")
    static class HasAPort extends Injected {
        @Test
        void tellsIt() {
            System.setProperty("fixed.address", broker.getBrokersAsString());
        }

        @AfterAll
        static void tidy(@Autowired EmbeddedKafkaBroker broker) {
            broker.destroy();
        }
    }

    @EmbeddedMinikafka(topics = "second", brokerProperties = "listeners=PLAINTEXT://${fixed.address}")
    static class TakesThePort extends Injected {
        @Test
        void hasIt() {
            assertEquals(System.getProperty("fixed.address"), broker.getBrokersAsString());
        }
    }

    static class WantsItBack extends HasAPort {}

    @Test
    void aLaterContextTakesThePort() {
        var failures = Map.of("DestroyTest$WantsItBack", "@DirtiesContext");
        Outcomes.require(2, failures, HasAPort.class, TakesThePort.class, WantsItBack.class);
    }

    @SpringJUnitConfig(Closes.Client.class)
    @EmbeddedMinikafka
    @DirtiesContext
    static class Closes {
        static volatile List<String> statesAtTheEnd;

        static class Client {
            @Bean
            DisposableBean client(Minikafka kafka) {
                return () -> statesAtTheEnd = states(kafka);
            }
        }

        @Test
        void injectsTheBroker(@Autowired EmbeddedKafkaBroker broker) {}
    }

    @Test
    void theBrokersOutliveTheClientsOfAContext() {
        Outcomes.require(1, Map.of(), Closes.class);
        assertEquals(List.of("running"), Closes.statesAtTheEnd);
    }
}
