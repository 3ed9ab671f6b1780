package io.github.minikafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/**
 * Uses the clock, files and processes on a new thread. Mockito's mockStatic and mockConstruction apply only to the
 * thread of their test, so they do not reach this code.
 */
final class Unmocked {
    private Unmocked() {}

    interface Task<T> {
        T call() throws IOException, InterruptedException; // Nobody interrupts its thread.
    }

    /** Returns the result of a task, or throws its exception. An IOException becomes an UncheckedIOException. */
    static <T> T call(Task<T> task) {
        FutureTask<T> result = new FutureTask<>(task::call);
        new Thread(result, "minikafka-unmocked").start();
        try {
            return awaitUninterruptibly(result);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause instanceof Error) {
                throw (Error) cause;
            }
            if (cause instanceof IOException) {
                throw new UncheckedIOException((IOException) cause);
            }
            throw (RuntimeException) cause;
        }
    }

    private static <T> T awaitUninterruptibly(FutureTask<T> result) throws ExecutionException {
        try {
            return result.get();
        } catch (InterruptedException e) {
            try {
                return awaitUninterruptibly(result);
            } finally {
                Thread.currentThread().interrupt();
            }
        }
    }
}
