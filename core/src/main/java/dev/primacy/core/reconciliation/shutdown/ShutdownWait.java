package dev.primacy.core.reconciliation.shutdown;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The processes for which a shutdown waits at one moment. They are known by their titles, because
 * the server lets no session in.
 *
 * @param progress changes while they get on with their work
 */
public record ShutdownWait(Stage stage, List<Child> processes, List<String> progress) {

  /** What a shutdown waits for, in PostgreSQL's order. */
  public enum Stage {
    /** Processes that were stopped by a signal. They may hold up any other stage. */
    FROZEN,
    SESSIONS,
    WALSENDERS,
    CHECKPOINT,
    STANDBYS_AND_ARCHIVER
  }

  private static final Pattern ENDS_LATER =
      Pattern.compile(
          "walsender .*|checkpointer.*|archiver( (archiving|last was|failed on) .*)?|(sys)?logger|io worker.*|stats collector");
  private static final int MAX_NAMED = 3;

  /** A process of the server. */
  public record Child(int pid, String title) {

    public boolean isOfKind(String kind) {
      return (title + " ").startsWith(kind + " ");
    }

    boolean sendsLogicalChanges() {
      return isOfKind("walsender") && title.endsWith(" START_REPLICATION");
    }

    public boolean isSession() {
      return !ENDS_LATER.matcher(title).matches();
    }

    public boolean isSessionOrWalsender() {
      return isSession() || isOfKind("walsender");
    }

    /**
     * Whether this is a physical walsender. With {@code update_process_title = off}, its title does
     * not say "streaming", and ends with the client's port.
     */
    public boolean sendsPhysicalWal(String standbyUser) {
      return title.contains(" streaming ")
          || (isOfKind("walsender " + standbyUser) && title.endsWith(")"));
    }
  }

  /** Names the newest processes, because the oldest are PostgreSQL's own. */
  String describeProcesses() {
    if (processes.isEmpty()) {
      return "the postmaster, or a client that has not logged in";
    }
    int more = processes.size() - MAX_NAMED;
    return processes.reversed().stream()
            .limit(MAX_NAMED)
            .map(c -> "'%s' (PID %d)".formatted(c.title(), c.pid()))
            .collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }
}
