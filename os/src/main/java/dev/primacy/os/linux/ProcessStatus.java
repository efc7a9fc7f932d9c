package dev.primacy.os.linux;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parent of a process, and the signals that wait for it. A stopped process handles a signal
 * only after it is resumed.
 *
 * @param pendingSignals also has the blocked signals. A signal that arrives together with SIGSTOP
 *     leaves the queue, and shows only as blocked until its handler has run
 */
public record ProcessStatus(int parent, long pendingSignals) {

  private static final Pattern FIELDS =
      Pattern.compile(
          "\nPPid:\t(\\d+)\n.*?\nShdPnd:\t(\\p{XDigit}{16})\nSigBlk:\t(\\p{XDigit}{16})\n",
          Pattern.DOTALL);

  /** Returns empty if the process has ended. */
  public static Optional<ProcessStatus> find(int pid) {
    return RunningProcesses.readProcFile(pid, "status")
        .map(FIELDS::matcher)
        .filter(Matcher::find)
        .map(fields ->
            new ProcessStatus(
                Integer.parseInt(fields.group(1)),
                Long.parseUnsignedLong(fields.group(2), 16)
                    | Long.parseUnsignedLong(fields.group(3), 16)));
  }

  /** Returns the file, pipe or socket to which a process writes its standard error. */
  public static Optional<Path> findStandardError(int pid) {
    return RunningProcesses.readLink(pid, "fd/2");
  }

  public boolean isPending(int signal) {
    return (pendingSignals & (1L << (signal - 1))) != 0;
  }
}
