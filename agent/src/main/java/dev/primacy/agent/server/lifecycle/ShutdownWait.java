package dev.primacy.agent.server.lifecycle;

import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.RunningProcesses;
import dev.primacy.postgres.process.RunningProcesses.ProcessInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes for which a shutdown waits at one moment. They are known by their titles, because
 * the server lets no session in.
 *
 * @param progress changes while they get on with their work
 */
record ShutdownWait(Stage stage, List<Child> processes, List<String> progress) {

  /** What a shutdown waits for, in PostgreSQL's order. */
  enum Stage {
    /** Processes that were stopped by a signal. They may hold up any other stage. */
    FROZEN,
    SESSIONS,
    WALSENDERS,
    CHECKPOINT,
    STANDBYS_AND_ARCHIVER
  }

  // A title begins with "postgres: " and cluster_name. A client that is only turned away has none.
  private static final Pattern TITLE = Pattern.compile("postgres: (?:.*?: )?(.*)");
  private static final Pattern ENDS_LATER =
      Pattern.compile(
          "walsender .*|checkpointer.*|archiver( (archiving|last was|failed on) .*)?|logger|io worker.*|stats collector");
  private static final int MOST_NAMED = 3;

  /** A process of the server. */
  record Child(ProcessInfo process, String title) {

    static Optional<Child> of(ProcessInfo process) {
      Matcher title = TITLE.matcher(RunningProcesses.readTitle(process.pid()).strip());
      return title.matches() ? Optional.of(new Child(process, title.group(1))) : Optional.empty();
    }

    boolean isOfKind(String kind) {
      return (title + " ").startsWith(kind + " ");
    }

    boolean sendsLogicalChanges() {
      return isOfKind("walsender") && title.endsWith(" START_REPLICATION");
    }

    boolean isSession() {
      return !ENDS_LATER.matcher(title).matches();
    }

    /** With {@code update_process_title = off}, a title ends with the client's port. */
    boolean sendsPhysicalWal(String standbyUser) {
      return title.contains(" streaming ")
          || (isOfKind("walsender " + standbyUser) && title.endsWith(")"));
    }
  }

  static ShutdownWait of(LocalInstance instance, Postmaster postmaster) throws IOException {
    List<Child> all =
        postmaster.listChildren().stream().flatMap(p -> Child.of(p).stream()).toList();
    Stream<Child> itself =
        RunningProcesses.find(postmaster.pid()).map(p -> new Child(p, "postmaster")).stream();
    List<Child> frozen =
        Stream.concat(itself, all.stream()).filter(c -> c.process().state() == 'T').toList();
    if (!frozen.isEmpty()) {
      return new ShutdownWait(Stage.FROZEN, frozen, List.of());
    }
    List<Child> sessions = all.stream().filter(Child::isSession).toList();
    if (!sessions.isEmpty()) {
      return new ShutdownWait(Stage.SESSIONS, sessions, readProgress(sessions));
    }
    if (instance.directory().isShutDown()) {
      List<Child> last =
          all.stream().filter(c -> c.isOfKind("walsender") || c.isOfKind("archiver")).toList();
      List<String> progress = new ArrayList<>(readProgress(last));
      // The archiver itself only waits while archive_command works.
      last.stream()
          .filter(c -> c.isOfKind("archiver"))
          .flatMap(c -> ProcessHandle.of(c.process().pid()).stream())
          .flatMap(ProcessHandle::descendants)
          .flatMap(p -> RunningProcesses.find((int) p.pid()).stream())
          .map(RunningProcesses::readIoProgress)
          .forEach(progress::add);
      progress.add(
          Files.getLastModifiedTime(instance.directory().walDirectory().resolve("archive_status"))
              .toString());
      return new ShutdownWait(Stage.STANDBYS_AND_ARCHIVER, last, progress);
    }
    List<Child> readers = findCheckpointBlockers(all, instance.config().replication().user());
    List<Child> checkpointer = all.stream().filter(c -> c.isOfKind("checkpointer")).toList();
    List<String> progress =
        readProgress(Stream.concat(readers.stream(), checkpointer.stream()).toList());
    return readers.isEmpty()
        ? new ShutdownWait(Stage.CHECKPOINT, checkpointer, progress)
        : new ShutdownWait(Stage.WALSENDERS, readers, progress);
  }

  /**
   * The checkpoint waits for logical walsenders and backups, and for physical ones whose socket is
   * full. The others must stay, because they send it to the standbys.
   */
  private static List<Child> findCheckpointBlockers(List<Child> all, String standbyUser) {
    List<Child> senders = all.stream().filter(c -> c.isOfKind("walsender")).toList();
    List<Child> known =
        senders.stream()
            .filter(c ->
                !c.sendsPhysicalWal(standbyUser)
                    || RunningProcesses.waitsForPeer(c.process().pid()))
            .toList();
    // /proc does not show how full a Unix socket is.
    return known.isEmpty()
        ? senders.stream().filter(c -> c.title().contains("[local]")).toList()
        : known;
  }

  private static List<String> readProgress(List<Child> children) {
    return children.stream().map(c -> RunningProcesses.readIoProgress(c.process())).toList();
  }

  /** Names the newest processes, because the oldest are PostgreSQL's own. */
  String describeProcesses() {
    if (processes.isEmpty()) {
      return "the postmaster, or a client that has not logged in";
    }
    int more = processes.size() - MOST_NAMED;
    return processes.reversed().stream()
            .limit(MOST_NAMED)
            .map(c -> "'%s' (PID %d)".formatted(c.title(), c.process().pid()))
            .collect(Collectors.joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }
}
