package io.github.minikafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.opentest4j.TestAbortedException;

/** Runs a test with each accident. The command has the plan and the verdict. */
public final class Explore {
    private final ThrowingConsumer<Minikafka> test;
    private final Process process;
    private final Iterator<String> messages;
    private final PrintStream answers;
    private final CompletableFuture<String> log;
    private boolean ended;

    private Explore(ThrowingConsumer<Minikafka> test, String... options) {
        this.test = test;
        process = Server.start(List.of("explore", "--for-wrapper", List.of(options)));
        messages = Server.lines(process.getInputStream()).iterator();
        answers = new PrintStream(process.getOutputStream(), true, UTF_8);
        log = CompletableFuture.supplyAsync(() -> Server.lines(process.getErrorStream()).collect(Collectors.joining("\n")), Explore::spawn);
    }

    /**
     * Returns the runs for a {@code @TestFactory}: without faults, and then with each accident, each on a fresh cluster.
     * If the code throws an exception that its caller would handle, abort the test with {@link Assumptions}: records may be
     * missing then. Options come from {@link Options}, or are those of {@code minikafka explore}.
     */
    public static Stream<DynamicTest> explore(ThrowingConsumer<Minikafka> test, String... options) {
        Explore runs = new Explore(test, options);
        return Stream.generate(runs::next).takeWhile(Objects::nonNull).onClose(() -> {
            runs.answers.close();
            runs.process.onExit().join();
        });
    }

    /** Makes the next run at once, since JUnit may filter dynamic tests or run them together. */
    private DynamicTest next() {
        if (ended) {
            return null;
        }
        Json run = read();
        ended = run.get("limit_ms").number() == 0;
        if (ended) {
            System.out.println(run.get("text").text());
            return result("summary", run, null);
        }
        Throwable cause = attempt(run);
        return result(run.get("run").text(), read(), cause);
    }

    /** Runs the test on a thread, which is interrupted if it hangs, and answers the command. */
    private Throwable attempt(Json run) {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Thread thread = spawn(() -> {
            try {
                test.accept(new Minikafka(new Server(run)));
                thrown.complete(null);
            } catch (Throwable e) {
                thrown.complete(e);
            }
        });
        Throwable late = new AssertionError("the test hangs here");
        Throwable cause = thrown.completeOnTimeout(late, run.get("limit_ms").number(), TimeUnit.MILLISECONDS).join();
        late.setStackTrace(thread.getStackTrace());
        thread.interrupt();
        answers.println(cause == null ? "passed" : cause == late ? "hung" : cause instanceof TestAbortedException ? "skipped" : "failed");
        return cause;
    }

    private Json read() {
        if (!messages.hasNext()) {
            throw new IllegalStateException(log.join());
        }
        return Json.parse(messages.next());
    }

    private static DynamicTest result(String name, Json verdict, Throwable cause) {
        return DynamicTest.dynamicTest(name, () -> {
            if (verdict.get("fails").isTrue()) {
                throw new AssertionError(verdict.get("text").text(), cause);
            }
            Assumptions.assumeFalse(verdict.get("skipped").isTrue(), verdict.get("text").text());
        });
    }

    private static Thread spawn(Runnable task) {
        Thread thread = new Thread(task, "minikafka-explore");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
