package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.reconciliation.shutdown.ShutdownWait;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Child;
import dev.primacy.core.reconciliation.shutdown.ShutdownWait.Stage;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds out from the process table what a shutdown waits for. */
final class ShutdownWaitReader {

  // A title begins with "postgres: " and cluster_name. A client that is only turned away has none.
  private static final Pattern TITLE = Pattern.compile("postgres: (?:.*?: )?(.*)");

  private static final int MAX_SAMPLED_SESSIONS = 100;
  // A client that is only turned away uses less CPU time.
  private static final int TICKS_OF_WORK = 10;

  private ShutdownWaitReader() {}

  static ShutdownWait read(LocalInstance instance, Postmaster postmaster) throws IOException {
    List<Child> all = new ArrayList<>();
    List<Child> frozen = new ArrayList<>();
    List<Integer> exiting = new ArrayList<>();
    if (RunningProcesses.find(postmaster.pid()).filter(p -> p.state() == 'T').isPresent()) {
      frozen.add(new Child(postmaster.pid(), "postmaster"));
    }
    for (RunningProcesses.ProcessInfo process : postmaster.listChildren()) {
      String text = RunningProcesses.readTitle(process.pid()).strip();
      Matcher title = TITLE.matcher(text);
      if (title.matches()) {
        all.add(new Child(process.pid(), title.group(1)));
        if (process.state() == 'T') {
          frozen.add(all.getLast());
        }
      } else if (text.isEmpty()) {
        exiting.add(process.pid());
      }
    }
    if (!frozen.isEmpty()) {
      return new ShutdownWait(Stage.FROZEN, frozen, List.of());
    }
    ShutdownWait wait = findWait(instance, all);
    if (wait.stage() == Stage.STANDBYS_AND_ARCHIVER && wait.processes().isEmpty()) {
      exiting.add(postmaster.pid());
    }
    return addExitProgress(wait, exiting);
  }

  /** Releasing large shared buffers takes long, and shows only as CPU time. */
  private static ShutdownWait addExitProgress(ShutdownWait wait, List<Integer> exiting) {
    long work =
        exiting.stream().mapToLong(pid -> RunningProcesses.readCpuTicks(pid) / TICKS_OF_WORK).sum();
    return new ShutdownWait(
        wait.stage(),
        wait.processes(),
        Stream.concat(wait.progress().stream(), Stream.of("exit " + work)).toList());
  }

  private static ShutdownWait findWait(LocalInstance instance, List<Child> all) throws IOException {
    List<Child> sessions = all.stream().filter(Child::isSession).toList();
    if (!sessions.isEmpty()) {
      List<String> progress =
          new ArrayList<>(readProgress(sessions.stream().limit(MAX_SAMPLED_SESSIONS).toList()));
      progress.add(sessions.size() + " sessions");
      return new ShutdownWait(Stage.SESSIONS, sessions, progress);
    }
    if (instance.directory().isShutDown()) {
      List<Child> last =
          all.stream().filter(c -> c.isOfKind("walsender") || c.isOfKind("archiver")).toList();
      List<String> progress = new ArrayList<>(readProgress(last));
      // The archiver itself only waits while archive_command works.
      last.stream()
          .filter(c -> c.isOfKind("archiver"))
          .flatMap(c -> ProcessHandle.of(c.pid()).stream())
          .flatMap(ProcessHandle::descendants)
          .flatMap(p -> RunningProcesses.find((int) p.pid()).stream())
          .map(ServerProcesses::readIoProgress)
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
            .filter(c -> !c.sendsPhysicalWal(standbyUser) || ServerProcesses.waitsForPeer(c.pid()))
            .toList();
    // /proc does not show how full a Unix socket is.
    return known.isEmpty()
        ? senders.stream().filter(c -> c.title().contains("[local]")).toList()
        : known;
  }

  private static List<String> readProgress(List<Child> children) {
    return children.stream()
        .flatMap(c -> RunningProcesses.find(c.pid()).stream())
        .map(ServerProcesses::readIoProgress)
        .toList();
  }
}
