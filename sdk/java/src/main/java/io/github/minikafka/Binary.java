package io.github.minikafka;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;

/**
 * The command minikafka, copied out of the jar into a temporary directory. A JVM holds a lock in its directory until it ends.
 * If it is killed, the next JVM finds the lock free, and removes the directory.
 */
final class Binary {
    private static final String PREFIX = "minikafka-java-";
    private static final String LOCK = "lock";
    private static final String NAME = system().equals("windows") ? "minikafka.exe" : "minikafka";
    private static final String REMEDY = ": choose another directory with -Djava.io.tmpdir";

    private static Path copy;
    /** The garbage collector would close it, and so release the lock. */
    private static FileChannel lock;

    private Binary() {}

    static synchronized String path() {
        if (copy == null) {
            copy = unpack();
        }
        if (!Files.isExecutable(copy)) {
            throw new IllegalStateException("minikafka: " + copy + " may not be executed, as on a file system with noexec" + REMEDY);
        }
        return copy.toString();
    }

    private static String system() {
        String name = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        if (name.startsWith("windows")) {
            return "windows";
        }
        return name.startsWith("mac") ? "darwin" : name;
    }

    private static String processor() {
        String name = System.getProperty("os.arch");
        if (name.matches("x86_64|x86|i.86")) { // a JVM of 32 bits usually runs on a system of 64
            return "amd64";
        }
        return name.equals("aarch64") ? "arm64" : name;
    }

    private static Path unpack() {
        String platform = system() + "-" + processor();
        try (InputStream binary = Binary.class.getResourceAsStream(platform + "/" + NAME)) {
            if (binary == null) {
                throw new IllegalStateException("minikafka: this jar has no command for " + platform
                    + ": use one that was built without -host, which runs on Linux, macOS and Windows with amd64 or arm64");
            }
            Path file = lockedDirectory().resolve(NAME);
            file.toFile().deleteOnExit();
            Files.copy(binary, file);
            file.toFile().setExecutable(true);
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException("minikafka: cannot copy the command to " + System.getProperty("java.io.tmpdir") + REMEDY, e);
        }
    }

    private static Path lockedDirectory() throws IOException {
        ProcessHandle jvm = ProcessHandle.current();
        String ownPrefix = PREFIX + jvm.pid() + "-" + jvm.info().startInstant().orElse(Instant.EPOCH).toEpochMilli() + "-";
        Path own = Files.createTempDirectory(ownPrefix).toAbsolutePath();
        own.toFile().deleteOnExit();
        own.resolve(LOCK).toFile().deleteOnExit();
        lock = FileChannel.open(own.resolve(LOCK), CREATE, WRITE);
        try {
            lock.tryLock();
            removeAbandoned(own, ownPrefix);
        } catch (IOException | DirectoryIteratorException e) {
            // The file system has no locks, or cannot be listed. The command works all the same.
        }
        return own;
    }

    private static void removeAbandoned(Path own, String ownPrefix) throws IOException {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(own.getParent(), PREFIX + "*")) {
            for (Path other : all) {
                // Other class loaders of this JVM have directories too. Closing their files would release their locks.
                if (!other.getFileName().toString().startsWith(ownPrefix)) {
                    removeIfAbandoned(other, own);
                }
            }
        }
    }

    private static void removeIfAbandoned(Path directory, Path own) {
        try {
            boolean isOfThisUser = Files.getOwner(directory, NOFOLLOW_LINKS).equals(Files.getOwner(own));
            // Without the command, its JVM may be about to take the lock.
            if (!isOfThisUser || !Files.exists(directory.resolve(NAME))) {
                return;
            }
            try (FileChannel file = FileChannel.open(directory.resolve(LOCK), CREATE, WRITE)) {
                if (file.tryLock() == null) {
                    return;
                }
            }
            Files.delete(directory.resolve(NAME));
            Files.delete(directory.resolve(LOCK));
            Files.delete(directory);
        } catch (IOException | OverlappingFileLockException e) {
            // Somebody else is removing it, or a later JVM will.
        }
    }
}
