package dev.primacy.agent.server.commit;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A small process that resumes the stopped backends if the agent dies or hangs. It first terminates
 * those that have a client, because a pending cancel request would give that client a success.
 */
final class DeadManSwitch implements AutoCloseable {

  // A line has only the changes, because bash reads a pipe byte by byte. Each word is a letter and
  // a process ID. "read" also fails when the agent has ended, because the pipe is from the agent.
  private static final String SCRIPT =
      """
      exec >&- 2>&-
      while read -r -t "$1" line; do
        for word in $line; do
          case $word in
            x*) unset "held[${word:1}]" ;;
            *) held[${word:1}]=${word:0:1} ;;
          esac
        done
      done
      for pid in "${!held[@]}"; do
        [ "${held[pid]}" = s ] && kill -TERM "$pid"
        kill -CONT "$pid"
      done
      """;

  private final Duration timeout;
  private @Nullable Process process;
  private Set<Integer> armed = Set.of();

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
      armed = Set.of();
    }
    Set<Integer> next = new HashSet<>(all);
    Set<Integer> withClient = new HashSet<>(sessions);
    StringBuilder line = new StringBuilder();
    armed.stream().filter(pid -> !next.contains(pid)).forEach(pid -> line.append(" x").append(pid));
    all.stream()
        .filter(pid -> !armed.contains(pid))
        .forEach(pid -> line.append(withClient.contains(pid) ? " s" : " w").append(pid));
    running.getOutputStream().write((line + "\n").getBytes(US_ASCII));
    running.getOutputStream().flush();
    armed = next;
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
}
