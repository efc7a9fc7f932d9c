import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.jacoco.agent.rt.RT;

/**
 * A Java agent that saves JaCoCo's data of its process regularly, and at the exit.
 *
 * <p>JaCoCo itself saves only at the exit, and appends to a file that all processes share. A
 * process that a test kills would lose its data, or leave that file unreadable.
 */
public final class CoverageRecorder {

  private static final Duration SAVE_INTERVAL = Duration.ofSeconds(2);

  private final Path file;
  private final Path incomplete;

  private CoverageRecorder(Path directory) {
    String name = ProcessHandle.current().pid() + "-" + System.currentTimeMillis();
    file = directory.resolve(name + ".exec");
    incomplete = directory.resolve(name + ".new");
  }

  public static void premain(String directory) {
    CoverageRecorder recorder = new CoverageRecorder(Path.of(directory));
    Thread.ofPlatform().name("coverage").daemon().start(recorder::saveRegularly);
    Runtime.getRuntime().addShutdownHook(new Thread(recorder::save, "coverage-at-exit"));
  }

  private void saveRegularly() {
    try {
      while (true) {
        Thread.sleep(SAVE_INTERVAL);
        save();
      }
    } catch (InterruptedException e) {
      // The exit still saves the data.
    }
  }

  private synchronized void save() {
    try {
      Files.write(incomplete, RT.getAgent().getExecutionData(/* reset= */ false));
      Files.move(incomplete, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException | IllegalStateException e) {
      // A test has limited this process, or no instrumented class has run. Tests read the output of
      // the process, so nothing is printed.
    }
  }
}
