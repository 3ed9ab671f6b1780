package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.minikafka.Minikafka;
import io.github.minikafka.spring.EmbeddedMinikafka;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Broker properties that rely on the name of Spring's own listener. */
class ExternalListenerTest {
    static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    static final String SASL = "listener.security.protocol.map=CONTROLLER:PLAINTEXT, EXTERNAL:SASL_PLAINTEXT";
    static final String USERS = "listener.name.external.plain.sasl.jaas.config=" + PLAIN + "user_shop=\"secret\";";

    static class NoBeans {}

    @SpringJUnitConfig(NoBeans.class)
    @DirtiesContext
    abstract static class Injected {
        @Autowired
        Minikafka kafka;

        @Autowired
        EmbeddedKafkaBroker broker;
    }

    abstract static class NeedsALogin extends Injected {
        void logIn(String password) throws Exception {
            try (var admin = Admin.create(Map.of("bootstrap.servers", broker.getBrokersAsString(),
                    "security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN",
                    "sasl.jaas.config", PLAIN + "username=\"shop\" password=\"" + password + "\";"))) {
                admin.listTopics().names().get();
            }
        }

        @Test
        void checksThePassword() throws Exception {
            logIn("secret");
            Throwable refusal = assertThrows(ExecutionException.class, () -> logIn("wrong")).getCause();
            assertInstanceOf(SaslAuthenticationException.class, refusal);
            broker.addTopics("orders");
            kafka.produce("orders", "a book");
            assertEquals(List.of("a book"), kafka.values("orders"));
        }
    }

    @EmbeddedMinikafka(count = 2, brokerProperties = {SASL, USERS, "advertised.host.name=localhost"})
    static class WithoutListeners extends NeedsALogin {}

    @EmbeddedMinikafka(brokerProperties = {SASL, USERS, "listeners=CONTROLLER://localhost:0,EXTERNAL://localhost:0"})
    static class ControllerFirst extends NeedsALogin {}

    abstract static class IsOpen extends Injected {
        @Test
        void admitsEverybody() {
            assertEquals("PLAINTEXT", kafka.clientProperties().getProperty("security.protocol", "PLAINTEXT"));
            broker.addTopics("orders");
        }
    }

    @EmbeddedMinikafka(brokerProperties = "advertised.listeners=EXTERNAL://localhost:0")
    static class OnlyAdvertised extends IsOpen {}

    @EmbeddedMinikafka(brokerProperties = {SASL, "advertised.listeners=PLAINTEXT://localhost:0"})
    static class AdvertisesAnother extends IsOpen {}

    @EmbeddedMinikafka(brokerProperties = SASL, kraft = false)
    static class WithZooKeeper extends IsOpen {}

    @Test
    void suite() {
        Outcomes.require(5, Map.of(), WithoutListeners.class, ControllerFirst.class, OnlyAdvertised.class,
                AdvertisesAnother.class, WithZooKeeper.class);
    }
}
