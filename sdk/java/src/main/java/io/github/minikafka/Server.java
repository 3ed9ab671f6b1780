package io.github.minikafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The process of minikafka serve, and the commands that are sent to it. */
final class Server {
    private static final boolean HAS_SPRING_BOOT = Stream.of("boot/SpringApplication", "kafka/core/KafkaTemplate")
            .allMatch(name -> Server.class.getResource("/org/springframework/" + name + ".class") != null);
    /** These commands read the brokers' records, also after EmbeddedKafkaBroker.destroy. */
    private static final Set<String> READING_VERBS = Set.of("audit", "unchecked", "records", "groups", "transactions");

    final Json started;
    final SentCalls sent = new SentCalls(this);
    final StoppedBrokers stoppedBrokers = new StoppedBrokers(this);
    /** The flags of the tests that have called sent or expect since the latest check. */
    final Set<String> unchecked = ConcurrentHashMap.newKeySet();
    volatile Thread firstRunAsker;
    private final Process process;
    private volatile boolean closed;

    /** A cluster that minikafka explore starts and ends. */
    Server(Json started) {
        this.started = started;
        process = null;
    }

    Server(String... options) {
        boolean hasAddress = Stream.of(options).anyMatch(option -> option.matches("--listen(er)?(=.*)?"));
        List<String> freePorts = hasAddress ? List.of() : List.of("--listen=127.0.0.1:0");
        process = start(List.of("serve", "--for-wrapper", "--json", "--with-parent", "--stop-on-input", freePorts, List.of(options)));
        StringBuilder log = new StringBuilder(); // its beginning
        Thread logger = new Thread(() -> lines(process.getErrorStream()).forEach(line -> {
            System.err.println(line);
            if (log.length() < 4096) {
                log.append('\n').append(line);
            }
        }), "minikafka-log");
        logger.setDaemon(true);
        logger.start();
        Optional<String> line = lines(process.getInputStream()).findFirst();
        if (line.isEmpty()) {
            try {
                logger.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new IllegalStateException("minikafka has not started:" + log);
        }
        started = Json.parse(line.get());
    }

    Path clientFiles() {
        return Path.of(started.get("client_files").text());
    }

    Properties clientProperties() {
        return Unmocked.call(() -> {
            try (InputStream file = Files.newInputStream(clientFiles().resolve("java.properties"))) {
                Properties properties = new Properties();
                properties.load(file);
                return properties;
            }
        });
    }

    /** Reports whether explore starts, judges and ends the cluster. */
    boolean isLent() {
        return process == null;
    }

    boolean isOwnAndRunning() {
        return !isLent() && process.isAlive();
    }

    boolean hasEnded() {
        return !isLent() && !process.isAlive();
    }

    /** Reports whether a command has failed because a process has died, which the JVM may not have noticed yet. */
    static boolean endsSoon(Process process) {
        return Unmocked.call(() -> process.waitFor(1, TimeUnit.SECONDS));
    }

    /** Waits until a process has ended, even if the thread is interrupted, and returns its exit code. */
    static int awaitExit(Process process) {
        return Unmocked.call(process::waitFor); // onExit needs the common pool, which a test can fill.
    }

    /** Returns the result of a command, or nothing if the cluster's own process has ended. */
    Optional<Json> askUnlessEnded(String testFlag, Object... command) {
        if (hasEnded()) {
            return Optional.empty();
        }
        try {
            return Optional.of(Json.parse(run("", testFlag, "--json", List.of(command))));
        } catch (AssertionError e) {
            if (endsSoon(process)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Fails a test whose calls can no longer be checked, unless it has made them after close. */
    void failUnlessClosed() {
        if (!closed) {
            throw new AssertionError("minikafka: the cluster's process has died with exit code " + process.exitValue()
                    + " before the calls of sent or expect were checked.\n"
                    + "If the test ends that process on purpose, call finishTest first.");
        }
    }

    static boolean isListen(String option) {
        return option.equals("--listen") || option.startsWith("--listen=");
    }

    /** Runs a command after the calls of sent so far, and returns what it prints. An AssertionError has its message. */
    String run(String input, String testFlag, Object... arguments) {
        sent.flush();
        List<String> words = words(List.of(arguments)).collect(Collectors.toList());
        String verb = words.stream().filter(word -> !word.startsWith("-")).findFirst().orElse("");
        Supplier<String> command = () -> execute(input, testFlag, words);
        String output = READING_VERBS.contains(verb) ? stoppedBrokers.runDuring(command) : command.get();
        if (verb.equals("sent") || verb.equals("expect")) {
            unchecked.add(testFlag);
        } else if (words.contains("--no-loss")) {
            unchecked.clear(); // That check also covers the calls of the whole suite.
        }
        return output;
    }

    String execute(String input, Object... arguments) {
        Process command = start(List.of("--control", started.get("control").text(), List.of(arguments)));
        send(command, input);
        try (InputStream out = command.getInputStream(); InputStream err = command.getErrorStream()) {
            String output = new String(out.readAllBytes(), UTF_8);
            String message = new String(err.readAllBytes(), UTF_8);
            if (awaitExit(command) != 0) {
                throw new AssertionError((output + message).trim());
            }
            System.err.print(message);
            return output.trim();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Lets it remove its files and end. On Windows, destroy would kill it. */
    void stop() {
        closed = true;
        if (process != null) {
            send(process, "\n");
            awaitExit(process);
        }
    }

    /** Returns the line that has called into this package, such as "OrdersTest.java:31". A failure begins with it. */
    static String site() {
        // Other packages below ours belong to other projects of the same account.
        String own = Pattern.quote(Server.class.getPackageName()) + "(\\.spring)?\\.[^.]+";
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> !frame.getClassName().matches(own) && frame.getFileName() != null).findFirst())
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .orElse("");
    }

    /** Returns a verdict as a failure. It has no stack, because its text begins with the line of the test. */
    static AssertionError verdict(String text, Throwable cause) {
        AssertionError failure = new AssertionError(text, cause);
        failure.setStackTrace(new StackTraceElement[0]);
        return failure;
    }

    /** Writes a value as the command reads it. */
    static String word(Object value) {
        if (value instanceof Enum) {
            return value.toString().toLowerCase(Locale.ROOT).replace('_', '-');
        }
        return value instanceof Duration ? ((Duration) value).toNanos() + "ns" : value.toString();
    }

    private static Stream<String> words(Object value) {
        return value instanceof Collection ? ((Collection<?>) value).stream().flatMap(Server::words) : Stream.of(word(value));
    }

    static Process start(List<Object> arguments) {
        String site = site();
        return Unmocked.call(() -> {
            ProcessBuilder command = new ProcessBuilder(commandLine(arguments));
            command.environment().remove("MINIKAFKA_CONTROL"); // each cluster has a socket of its own
            command.environment().put("MINIKAFKA_SITE", site);
            command.environment().put("MINIKAFKA_FRAMEWORK", HAS_SPRING_BOOT ? "spring-boot" : "");
            return command.start();
        });
    }

    private static List<String> commandLine(List<Object> arguments) {
        List<String> line = new ArrayList<>(List.of(Binary.path()));
        if (words(arguments).allMatch(Server::fitsLocale)) {
            words(arguments).forEach(line::add);
        } else {
            line.add("--url-encoded");
            words(arguments).forEach(word -> line.add(URLEncoder.encode(word, UTF_8)));
        }
        return line;
    }

    /** Reports whether the JVM can pass on an argument. Paths must keep the charset of the locale if they fit it. */
    private static boolean fitsLocale(String argument) {
        Charset locale = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
        return locale.newEncoder().canEncode(argument);
    }

    private static void send(Process to, String input) {
        try (OutputStream in = to.getOutputStream()) {
            in.write(input.getBytes(UTF_8));
        } catch (IOException ended) {
            // Its exit code says why.
        }
    }

    static Stream<String> lines(InputStream in) {
        return new BufferedReader(new InputStreamReader(in, UTF_8)).lines();
    }
}
