import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.minikafka.Minikafka;
import io.github.minikafka.Options;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Texts reach the command whole, also from a JVM whose locale has only ASCII: .ci/packages java. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LocaleTest {
    public static void main(String[] arguments) {
        try (var kafka = new Minikafka(Options.brokers(1), Options.topic("orders", 1), Options.user("al", "größe"))) {
            kafka.produce("orders", "B?cher + 10%", "Bücher + 10%");
            kafka.run("produce", "orders", "😀");
            assertEquals(1, kafka.search("orders", "ücher + 10%").get(0).offset());
            assertEquals(List.of("B?cher + 10%", "Bücher + 10%", "😀"), kafka.values("orders"));
            assertEquals(2, kafka.clientProperties().getProperty("sasl.jaas.config").split("größe").length);
        }
    }

    @Test
    void posix() throws Exception {
        runMain("POSIX", "US-ASCII");
    }

    @Test
    void aDefaultCharsetThatDiffersFromTheLocale() throws Exception {
        runMain("C.UTF-8", "ISO-8859-1");
    }

    private static void runMain(String locale, String charset) throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("java.class.path");
        var command = new ProcessBuilder(java, "-Dfile.encoding=" + charset, "-cp", classPath, "LocaleTest");
        command.environment().put("LC_ALL", locale);
        Process jvm = command.redirectErrorStream(true).start();
        String output = new String(jvm.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, jvm.waitFor(), output);
    }
}
