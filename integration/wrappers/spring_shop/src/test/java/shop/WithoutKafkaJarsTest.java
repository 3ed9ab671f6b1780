package shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Minikafka;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** A parent POM can give minikafka's jar to a module that lacks those of Kafka. Spring loads our listener there too. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WithoutKafkaJarsTest {
    @SpringJUnitConfig(String.class)
    static class Unrelated {
        @Test
        void getsItsBean(@Autowired String bean) {
            assertEquals("", bean);
        }
    }

    static class Beans {
        @Bean
        Minikafka kafka() {
            return new Minikafka("--brokers=1", "--topic=orders:1");
        }
    }

    @SpringJUnitConfig(Beans.class)
    static class WithABean {
        @Autowired
        Minikafka kafka;

        @Test
        void loses() {
            kafka.expect("orders", "a pen");
        }

        @Test
        void stores() {
            kafka.produce("orders", "a book");
            assertEquals(List.of("a book"), kafka.values("orders"));
        }
    }

    public static void main(String[] arguments) {
        Outcomes.require(2, Map.of("loses()", "a pen"), Unrelated.class, WithABean.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "kafka-clients", "spring-kafka", "spring-kafka-test",
        "kafka-clients spring-kafka", "kafka-clients spring-kafka-test", "spring-kafka spring-kafka-test",
        "kafka-clients spring-kafka spring-kafka-test",
    })
    void without(String artifacts) throws Exception {
        var classPath = new ArrayList<>(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
        for (String artifact : artifacts.split(" ")) {
            int before = classPath.size();
            classPath.removeIf(entry -> new File(entry).getName().matches(artifact + "-\\d.*"));
            assertEquals(before - 1, classPath.size(), artifact + " must be on the class path once");
        }
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var command = new ProcessBuilder(java, "-XX:TieredStopAtLevel=1", "-cp", String.join(File.pathSeparator, classPath), getClass().getName());
        Process jvm = command.redirectErrorStream(true).start();
        String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, jvm.waitFor(), output);
    }
}
