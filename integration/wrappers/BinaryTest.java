import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.minikafka.Minikafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the copy of the command that each JVM makes. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BinaryTest {
    @TempDir
    Path temporary;

    /** Starts a cluster, prints a dot, and exits when its input ends. */
    public static void main(String[] arguments) throws IOException {
        new Minikafka();
        System.out.println('.');
        System.in.read();
    }

    private static ProcessBuilder jvm(String option) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ProcessBuilder(java, option, "-cp", System.getProperty("java.class.path"), "BinaryTest");
    }

    private Process started() throws IOException {
        Process process = jvm("-Djava.io.tmpdir=" + temporary).start();
        assertEquals('.', process.getInputStream().read());
        return process;
    }

    private long copies() throws IOException {
        try (Stream<Path> all = Files.list(temporary)) {
            return all.count();
        }
    }

    private static void assertFails(String option, String message) throws IOException {
        Process process = jvm(option).start();
        process.getOutputStream().close();
        String error = new String(process.getErrorStream().readAllBytes(), UTF_8);
        assertTrue(error.contains(message), error);
    }

    @Test
    void onlyTheCopiesOfLivingJvmsStay() throws IOException, InterruptedException {
        Process living = started();
        started().destroyForcibly().waitFor();
        assertEquals(2, copies());
        Process next = started();
        assertEquals(2, copies());
        for (Process process : new Process[] {living, next}) {
            process.getOutputStream().close();
            process.waitFor();
        }
        assertEquals(0, copies());
    }

    @Test
    void errorsNameTheirCause() throws IOException {
        assertFails("-Dos.arch=s390x", "this jar has no command for linux-s390x");
        assertFails("-Djava.io.tmpdir=" + temporary.resolve("missing"), "choose another directory with -Djava.io.tmpdir");
    }
}
