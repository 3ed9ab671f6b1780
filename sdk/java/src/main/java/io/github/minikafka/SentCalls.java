package io.github.minikafka;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects the calls of {@link Minikafka#sent}, because a command for each would take milliseconds. */
final class SentCalls {
    private static final int MOST_CALLS = 50_000; // in one command
    private static final int LONGEST_WRAPPER = 80;

    private final Server server;
    private final long originUs = Unmocked.call(SentCalls::findOriginUs);
    private final Map<List<String>, List<String>> collected = new HashMap<>(); // JSON objects, by test and topic; guarded by this

    SentCalls(Server server) {
        this.server = server;
    }

    /** Returns the Unix time at which System.nanoTime was 0. Unlike Instant.now, that method cannot be mocked. */
    private static long findOriginUs() {
        long counterUs = System.nanoTime() / 1000; // It is read first, so that no call seems earlier than it was.
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()) - counterUs;
    }

    /** Adds a call. The first one is passed on at once, so that the cluster notes from then on when records are stored. */
    void add(String testFlag, String topic, String id, Throwable error) {
        if (id == null || id.isEmpty()) {
            throw new IllegalArgumentException("minikafka: sent needs a text that the record contains, such as \"order-001\"");
        }
        long nowUs = originUs + System.nanoTime() / 1000;
        String call = "{\"id\":" + quote(id) + ",\"failed\":" + (error != null) + ",\"caller\":" + Thread.currentThread().threadId()
                + (error == null ? "" : ",\"error\":" + quote(String.format("%.300s", describe(error))))
                + ",\"site\":" + quote(Server.site())
                + ",\"after_first_run\":" + (server.firstRunAsker == Thread.currentThread())
                + ",\"time_us\":" + nowUs + "}";
        server.unchecked.add(testFlag); // If the cluster has died, a producer's callback swallows the next error.
        add(List.of(testFlag, topic), call);
    }

    private synchronized void add(List<String> target, String call) {
        boolean isFirst = !collected.containsKey(target);
        List<String> calls = collected.getOrDefault(target, new ArrayList<>());
        calls.add(call);
        if (isFirst || calls.size() >= MOST_CALLS) {
            passOn(target, calls);
            collected.put(target, new ArrayList<>());
        }
    }

    /** Passes on all calls. Every command and every verdict needs them. */
    synchronized void flush() {
        Map<List<String>, List<String>> all = Map.copyOf(collected);
        collected.clear();
        all.forEach(this::passOn);
    }

    private void passOn(List<String> target, List<String> calls) {
        if (!calls.isEmpty()) {
            server.execute("[" + String.join(",", calls) + "]", target.get(0), "sent", "--", target.get(1));
        }
    }

    /** Returns the text of an error, and that of its innermost cause, because a wrapper may only say that the send has failed. */
    private static String describe(Throwable error) {
        List<Throwable> chain = new ArrayList<>();
        for (Throwable link = error; link != null && !chain.contains(link); link = link.getCause()) { // Causes can form a circle.
            chain.add(link);
        }
        if (chain.size() == 1) {
            return error.toString();
        }
        // A finding shows 200 characters, which must include the cause.
        String outer = withoutPackages(error);
        String inner = withoutPackages(chain.get(chain.size() - 1));
        boolean showsCause = outer.contains(inner) && outer.indexOf(inner) < LONGEST_WRAPPER;
        return showsCause ? outer : outer.substring(0, Math.min(outer.length(), LONGEST_WRAPPER)) + " (cause: " + inner + ")";
    }

    private static String withoutPackages(Throwable error) {
        return error.toString().replaceAll("\\b([a-z]\\w*\\.)+(?=[A-Z]\\w*Exception)", "");
    }

    private static String quote(String text) {
        StringBuilder json = new StringBuilder("\"");
        for (char letter : text.toCharArray()) {
            if (letter < ' ' || letter == '"' || letter == '\\') {
                json.append(String.format("\\u%04x", (int) letter));
            } else {
                json.append(letter);
            }
        }
        return json.append('"').toString();
    }
}
