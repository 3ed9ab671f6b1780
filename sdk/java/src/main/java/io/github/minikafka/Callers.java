package io.github.minikafka;

import java.lang.StackWalker.StackFrame;
import java.util.List;
import java.util.stream.Collectors;

/** Looks at the code that has called explore. JUnit does not tell a library when a test ends, so it cannot be checked then. */
final class Callers {
    private Callers() {}

    /** Reports whether the running test can return dynamic tests to JUnit. */
    static boolean canReturnDynamicTests() {
        List<StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(all -> all
                .dropWhile(frame -> List.of(Callers.class, Explore.class).contains(frame.getDeclaringClass()))
                .takeWhile(frame -> !frame.getClassName().matches("org\\.junit\\.(platform|jupiter\\.engine)\\..*"))
                .filter(frame -> !frame.getClassName().matches("(java|jdk|org\\.junit)\\..*")) // An assertion may start the thread.
                .collect(Collectors.toList()));
        // The outermost frame is the method that JUnit has called. A helper may return the stream to a test that drops it.
        return frames.isEmpty() || frames.get(frames.size() - 1).getMethodType().returnType() != void.class;
    }
}
