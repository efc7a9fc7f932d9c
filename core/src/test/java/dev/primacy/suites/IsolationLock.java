package dev.primacy.suites;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets a test class with the tag {@code alone} run while no other integration test of the build
 * does, in any JVM. Every class holds a file lock, which is exclusive with that tag and shared
 * without it.
 */
public final class IsolationLock implements BeforeAllCallback {

  // The two bytes of the file that are locked.
  private static final long QUEUE = 0;
  private static final long MACHINE = 1;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (context.getEnclosingTestClasses().isEmpty()) {
      Path directory = Files.createDirectories(Path.of(System.getProperty("suite.directory")));
      boolean isAlone = context.getTags().contains("alone");
      // JUnit closes the file when the class has ended, and that releases the lock.
      context
          .getStore(ExtensionContext.Namespace.create(IsolationLock.class))
          .put(this, acquire(directory.resolve("isolation.lock"), isAlone));
    }
  }

  /** Waits for the lock, and returns the open file that holds it. */
  private static FileChannel acquire(Path file, boolean isAlone) throws IOException {
    FileChannel channel = FileChannel.open(file, CREATE, READ, WRITE);
    // Linux grants a shared lock even while an exclusive one is requested. Without this queue,
    // the other suites could keep the exclusive request waiting until they have all ended.
    try (FileLock _ = channel.lock(QUEUE, 1, false)) {
      FileLock _ = channel.lock(MACHINE, 1, !isAlone);
    }
    return channel;
  }
}
