package io.github.minikafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Uses the clock, files and processes on a new thread. Mockito's mockStatic and mockConstruction apply only to the
 * thread of their test, so they do not reach this code.
 */
final class Unmocked {
    private Unmocked() {}

    interface Task<T> {
        T call() throws IOException;
    }

    /** Returns the result of a task, or throws its exception. An IOException becomes an UncheckedIOException. */
    static <T> T call(Task<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        new Thread(() -> {
            try {
                result.complete(task.call());
            } catch (IOException e) {
                result.completeExceptionally(new UncheckedIOException(e));
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            }
        }, "minikafka-unmocked").start();
        try {
            return result.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error) {
                throw (Error) e.getCause();
            }
            throw (RuntimeException) e.getCause();
        }
    }
}
