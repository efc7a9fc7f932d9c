package dev.primacy.simulation;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets a search use only the time in which the tests of other modules wait. Linux compares the nice
 * values of threads only within a session (sched(7), "The autogroup feature"), and each server of
 * those tests has its own. So this JVM gets its own session too, with nice 19.
 */
public final class LowestPriority implements BeforeAllCallback {

  private static final Path SESSION_PRIORITY = Path.of("/proc/self/autogroup");

  @Override
  @SuppressWarnings("restricted") // Java has no other way to begin a session
  public void beforeAll(ExtensionContext context) {
    if (!Files.isWritable(SESSION_PRIORITY)) {
      return;
    }
    Linker linker = Linker.nativeLinker();
    try {
      int session =
          (int)
              linker
                  .downcallHandle(
                      linker.defaultLookup().findOrThrow("setsid"),
                      FunctionDescriptor.of(ValueLayout.JAVA_INT))
                  .invokeExact();
      // It fails if an earlier class has done this. The caller's session must keep its priority.
      if (session > 0) {
        Files.writeString(SESSION_PRIORITY, "19");
      }
    } catch (Throwable e) {
      System.out.println("the search may slow other tests down: " + e);
    }
  }
}
