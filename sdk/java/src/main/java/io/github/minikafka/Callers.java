package io.github.minikafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.StackWalker.StackFrame;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Looks at the code that has called explore. JUnit does not tell a library when a test ends, so it cannot be checked then. */
final class Callers {
    private Callers() {}

    /** Reports whether the running test can return dynamic tests to JUnit, or has code that executes them. */
    static boolean canRunDynamicTests() {
        List<StackFrame> frames = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(all -> all
                .dropWhile(frame -> List.of(Callers.class, Explore.class).contains(frame.getDeclaringClass()))
                .takeWhile(frame -> !frame.getClassName().matches("org\\.junit\\.(platform|jupiter\\.engine)\\..*"))
                .filter(frame -> !frame.getClassName().matches("(java|jdk|org\\.junit)\\..*")) // An assertion may start the thread.
                .collect(Collectors.toList()));
        // The outermost frame is the method that JUnit has called. A helper may return the stream to a test that drops it.
        boolean returnsNothing = !frames.isEmpty() && frames.get(frames.size() - 1).getMethodType().returnType() == void.class;
        return !returnsNothing || frames.stream().map(StackFrame::getDeclaringClass).anyMatch(Callers::executesDynamicTests);
    }

    /** A class file has the name of each method that it calls, and only one method gives access to a dynamic test's code. */
    private static boolean executesDynamicTests(Class<?> caller) {
        Set<Class<?>> classes = new HashSet<>();
        if (usesStreams(caller)) {
            addWithRelatives(classes, caller);
        } else {
            classes.add(caller);
        }
        return classes.stream().anyMatch(Callers::callsGetExecutable);
    }

    private static boolean callsGetExecutable(Class<?> type) {
        byte[] file = classFile(type).getBytes(ISO_8859_1);
        return file.length > 0 && new ConstantPool(file).hasMethod("org/junit/jupiter/api/DynamicTest", "getExecutable");
    }

    /** A class that has a stream only in the signature of explore does not pass the runs to another class. */
    private static boolean usesStreams(Class<?> type) {
        return classFile(type).replace("[Ljava/lang/String;)Ljava/util/stream/Stream;", "").contains("java/util/stream/Stream");
    }

    /** Adds a class, those that it inherits from, and those that enclose it. */
    private static void addWithRelatives(Set<Class<?>> classes, Class<?> type) {
        if (type == null || !classes.add(type)) {
            return;
        }
        addWithRelatives(classes, type.getSuperclass());
        addWithRelatives(classes, type.getEnclosingClass());
        for (Class<?> implemented : type.getInterfaces()) {
            addWithRelatives(classes, implemented);
        }
    }

    private static String classFile(Class<?> type) {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            return file == null ? "" : new String(file.readAllBytes(), ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
