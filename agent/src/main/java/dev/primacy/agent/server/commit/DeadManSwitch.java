package dev.primacy.agent.server.commit;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A small process that resumes the stopped backends if the agent dies or hangs. It first terminates
 * those that have a client, because a pending cancel request would give that client a success.
 */
final class DeadManSwitch implements AutoCloseable {

  // A line has both lists, and an empty line only renews them. "read" also fails when the agent has
  // ended, because its input is a pipe from the agent.
  private static final String SCRIPT =
      """
      exec >&- 2>&-
      while read -r -t "$1" line; do lists=${line:-$lists}; done
      kill -TERM ${lists%;*}
      kill -CONT ${lists#*;}
      """;

  private final Duration timeout;
  private @Nullable Process process;
  private String lists = "";

  DeadManSwitch(Duration timeout) {
    this.timeout = timeout;
  }

  /**
   * Sets what the switch does, and starts its timeout again. Without a renewal, its process ends
   * after the timeout.
   *
   * @param sessions the backends to terminate
   * @param all the backends to resume
   */
  void arm(Collection<Integer> sessions, Collection<Integer> all) throws IOException {
    Process running = process;
    if (running == null || !running.isAlive()) {
      if (all.isEmpty()) {
        return;
      }
      running = start();
      process = running;
      lists = "";
    }
    String next = format(sessions) + ";" + format(all);
    running.getOutputStream().write(((next.equals(lists) ? "" : next) + "\n").getBytes(US_ASCII));
    running.getOutputStream().flush();
    lists = next;
  }

  /** Lets the switch act now, as the end of the agent's process would. */
  @Override
  public void close() throws IOException {
    if (process != null) {
      process.getOutputStream().close();
    }
  }

  private Process start() throws IOException {
    String seconds = Long.toString(timeout.toSeconds());
    // In a new session, a signal to the agent's process group does not reach it.
    return new ProgramRunner(List.of("setsid", "bash", "-c", SCRIPT, "primacy-hold", seconds))
        .inRootDirectory()
        .start();
  }

  private static String format(Collection<Integer> pids) {
    return pids.stream().map(String::valueOf).collect(joining(" "));
  }
}
