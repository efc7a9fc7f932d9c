package dev.primacy.os;

import java.io.File;
import java.util.List;

/** Tells whether the files of Primacy or of its Java were replaced below this process. */
public final class InstalledProgram {
  // Each installation of a package touches the jars.
  private static final List<File> FILES =
      List.of(
          new File(System.getProperty("java.class.path", "").split(File.pathSeparator, -1)[0]),
          new File(System.getProperty("java.home"), "lib/jspawnhelper"));

  private static volatile List<Long> timesAtStart = List.of();

  private InstalledProgram() {}

  /** Notes which files this process has started from. */
  public static void recordStart() {
    timesAtStart = readTimes();
  }

  /** Whether a restart would run other files. False before {@link #recordStart}. */
  public static boolean isReplaced() {
    return !timesAtStart.isEmpty() && !timesAtStart.equals(readTimes());
  }

  private static List<Long> readTimes() {
    return FILES.stream().map(File::lastModified).toList();
  }
}
