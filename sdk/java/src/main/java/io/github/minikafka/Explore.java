package io.github.minikafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.opentest4j.TestAbortedException;

/** Runs a test with each accident. The command has the plan and the verdict. */
public final class Explore {
    private static final String TOPIC = "--topic=";
    private static final int EXIT_BY_SIGNAL = 128; // plus the number of the signal

    private final ThrowingConsumer<Minikafka> test;
    private final Process process;
    private final Iterator<String> messages;
    private final PrintStream answers;
    private final CompletableFuture<String> log;
    private final Consumer<Server> onRun;
    private final TestLifecycle.Clients clients;
    private Throwable firstCause;
    private boolean unconnected; // in the first run
    private Json summary; // null until the last run has ended

    private Explore(ThrowingConsumer<Minikafka> test, Consumer<Server> onRun, TestLifecycle.Clients clients, List<String> options) {
        this.clients = clients;
        this.onRun = onRun;
        this.test = test;
        process = Server.start(List.of("explore", "--for-wrapper", options));
        messages = Server.lines(process.getInputStream()).iterator();
        answers = new PrintStream(process.getOutputStream(), true, UTF_8);
        log = CompletableFuture.supplyAsync(this::forwardLog, Explore::spawn);
    }

    /** Shows what the brokers log with --log-level, and returns the other lines, which are the command's error. */
    private String forwardLog() {
        List<String> error = new ArrayList<>();
        Server.lines(process.getErrorStream()).forEach(line -> {
            if (line.startsWith("time=")) {
                System.err.println(line);
            } else {
                error.add(line);
            }
        });
        return String.join("\n", error);
    }

    /**
     * Returns the runs for a {@code @TestFactory}: without faults, and then with each accident, each on a fresh cluster.
     * To test a producer, add the option {@code "--strict"}, and pass the result of each send to {@link Minikafka#sent}.
     * Options come from {@link Options}, or are those of {@code minikafka explore}.
     * In a test that returns nothing, as under {@code @Test}, it makes all runs at once, and throws their failure.
     */
    public static Stream<DynamicTest> explore(ThrowingConsumer<Minikafka> test, String... options) {
        Explore explore = new Explore(test, server -> {}, TestLifecycle.NO_CLIENTS, List.of(options));
        return explore.handOver(explore.runs());
    }

    /**
     * Explores clients that keep their address, such as the beans of a cached Spring context. The cluster ends, and that of
     * each run takes its place: its address, its options, and its topics with their replicas and configs, but without their
     * records. When the stream is closed, the cluster starts again, with empty topics.
     */
    public static Stream<DynamicTest> explore(Minikafka shared, ThrowingConsumer<Minikafka> test, String... options) {
        if (shared.options.stream().anyMatch(option -> option.matches("--(tls|data-dir|listener).*"))) {
            throw new IllegalArgumentException("a cluster with TLS, listeners or a data directory cannot be replaced for each run: "
                    + "leave these options out, or make the clients in the test");
        }
        List<String> same = new ArrayList<>(shared.options);
        int listen = same.lastIndexOf("--listen");
        if (listen >= 0) {
            same.set(listen, "--listen=" + same.remove(listen + 1));
        }
        same.removeIf(option -> Server.isListen(option) && option.endsWith(":0")); // each run would get other ports
        if (same.stream().noneMatch(Server::isListen)) {
            same.add("--listen=" + shared.bootstrapServers());
        }
        boolean otherBrokers = Stream.of(options).anyMatch(option -> option.startsWith("--brokers"));
        for (String topic : shared.topics()) {
            if (!topic.startsWith("__") && !declares(same, topic)) {
                same.add(optionFor(shared, topic, otherBrokers));
            }
        }
        List<String> all = new ArrayList<>(same);
        all.removeIf(option -> option.startsWith(TOPIC) && declares(List.of(options), option.substring(TOPIC.length()).split(":")[0]));
        all.addAll(List.of(options));

        TestLifecycle.Clients clients = TestLifecycle.clients();
        clients.stop();
        shared.close();
        PortGuard ports = new PortGuard(shared.bootstrapServers());
        Explore explore = new Explore(test, server -> shared.server = server, clients, all);
        return explore.handOver(explore.runs().onClose(() -> {
            try (ports) {
                shared.server = new Server(same.toArray(String[]::new));
            }
            clients.start(shared);
        }));
    }

    /** Returns the runs to a test that can hand them to JUnit. Any other test would pass without them, so they are made here. */
    private Stream<DynamicTest> handOver(Stream<DynamicTest> runs) {
        if (Callers.canReturnDynamicTests()) {
            return runs;
        }
        try (runs) {
            List<DynamicTest> finished = runs.collect(Collectors.toList());
            if (summary.get("fails").isTrue()) {
                throw failure(summary, firstCause);
            }
            summary.get("warnings").list(Json::text).forEach(System.err::println);
            return finished.stream();
        }
    }

    private static boolean declares(List<String> options, String topic) {
        String words = " " + String.join(" ", options) + " ";
        return Pattern.compile(" --topic[= ]" + Pattern.quote(topic) + "[: ]").matcher(words).find();
    }

    /** Returns the option for an empty topic with the partitions, the number of replicas and the configs of an existing one. */
    private static String optionFor(Minikafka cluster, String topic, boolean otherBrokers) {
        List<Partition> partitions = cluster.partitions(topic);
        Partition first = partitions.get(0);
        int replicas = first.replicas().size();
        StringBuilder option = new StringBuilder(Options.topic(topic, partitions.size()));
        // A topic that is on all brokers may only have so few replicas because the cluster is small.
        boolean keepsReplicas = !otherBrokers || replicas < cluster.bootstrapServers().split(",").length;
        if (keepsReplicas) {
            option.append(':').append(replicas);
        }
        Json configs = first.json.get("configs");
        for (String name : configs.names()) {
            option.append(',').append(name).append("=[").append(configs.get(name).text()).append(']'); // a value may have commas
        }
        return option.toString();
    }

    private Stream<DynamicTest> runs() {
        return Stream.generate(this::next).takeWhile(Objects::nonNull).flatMap(List::stream).onClose(() -> {
            answers.close();
            Server.awaitExit(process);
        });
    }

    /** Makes the next run at once, since JUnit may filter dynamic tests or run them together. */
    private List<DynamicTest> next() {
        if (summary != null) {
            return null;
        }
        Json run = read();
        // The summary comes in the place of a further run, and has no time limit.
        if (run.get("limit_ms").number() == 0) {
            summary = run;
            return conclude(summary);
        }
        String notice = run.get("notice").text();
        if (notice != null) {
            System.err.println(notice);
        }
        Throwable cause = attempt(run);
        if (firstCause == null) {
            firstCause = cause;
        }
        Json verdict = read();
        unconnected = verdict.get("unconnected").isTrue() && !run.get("repeated").isTrue();
        return List.of(result(run.get("run").text(), verdict, cause));
    }

    /** Gradle hides what a test prints, and Maven the names of tests. So a warning is both printed and a skipped test. */
    private static List<DynamicTest> conclude(Json summary) {
        List<DynamicTest> tests = new ArrayList<>();
        for (String warning : summary.get("warnings").list(Json::text)) {
            tests.add(DynamicTest.dynamicTest(warning, () -> {
                System.err.println(warning);
                throw new TestAbortedException(warning);
            }));
        }
        if (!summary.get("fails").isTrue() && !summary.get("quiet").isTrue()) {
            System.out.println(summary.get("text").text());
        }
        tests.add(result("summary", summary, null));
        return tests;
    }

    /** Runs the test on a thread, which is interrupted if it hangs, and answers the command. */
    private Throwable attempt(Json run) {
        CompletableFuture<Throwable> thrown = new CompletableFuture<>();
        Server server = new Server(run);
        onRun.accept(server);
        clients.start(new Minikafka(server));
        Thread thread = spawn(() -> {
            try {
                test.accept(new Minikafka(server));
                thrown.complete(null);
            } catch (Throwable e) {
                thrown.complete(e);
            }
        });
        Throwable late = new AssertionError("the test hangs here");
        Throwable cause = thrown.completeOnTimeout(late, run.get("limit_ms").number(), TimeUnit.MILLISECONDS).join();
        late.setStackTrace(thread.getStackTrace());
        thread.interrupt();
        server.stoppedBrokers.restart(); // The verdict needs their records.
        clients.stop(); // The verdict includes what they flush, as they would when the application ends.
        try {
            server.sent.flush();
        } catch (AssertionError e) {
            if (!Server.endsSoon(process)) { // Otherwise read says what has happened.
                throw e;
            }
        }
        String answer = cause == null ? "passed" : cause == late ? "hung" : cause instanceof TestAbortedException ? "skipped" : "failed";
        answers.println(server.firstRunAsker != null ? answer + " asked_first_run" : answer);
        return cause;
    }

    private Json read() {
        if (!messages.hasNext()) {
            String advice = "\nIf the test's clients belong to another Minikafka, as the beans of a Spring context do, "
                    + "name that one first: Explore.explore(kafka, test)";
            String message = log.join();
            int exitCode = Server.awaitExit(process);
            if (message.isEmpty() || exitCode > EXIT_BY_SIGNAL) {
                message = "minikafka: the process of explore has died with exit code " + exitCode + "\n" + message;
            }
            throw new IllegalStateException(unconnected ? message + advice : message, firstCause);
        }
        return Json.parse(messages.next());
    }

    private static DynamicTest result(String name, Json verdict, Throwable cause) {
        return DynamicTest.dynamicTest(name, () -> {
            if (verdict.get("fails").isTrue()) {
                throw failure(verdict, cause);
            }
            Assumptions.assumeFalse(verdict.get("skipped").isTrue(), verdict.get("text").text());
        });
    }

    private static AssertionError failure(Json verdict, Throwable cause) {
        String configs = verdict.get("safe_configs").text();
        return Server.verdict(verdict.get("text").text() + (configs == null ? "" : "\n\n" + configs), cause);
    }

    private static Thread spawn(Runnable task) {
        Thread thread = new Thread(task, "minikafka-explore");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
