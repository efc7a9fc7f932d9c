package dev.primacy.agent.archive.backlog;

import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** PostgreSQL's archiver process. It is known by its title, which needs no session. */
public record Archiver(ProcessHandle process) {

  private static final Pattern TITLE =
      Pattern.compile("postgres: (.*?: )?archiver( +(archiving|last was|failed on) .*)?");

  static Optional<Archiver> of(Postmaster postmaster) throws IOException {
    return findChildren(postmaster, TITLE).stream()
        .filter(child -> Postmaster.isOfKind((int) child.pid(), "archiver"))
        .findFirst()
        .map(Archiver::new);
  }

  static List<ProcessHandle> findChildren(Postmaster postmaster, Pattern title) throws IOException {
    return postmaster.listChildren().stream()
        .filter(child -> title.matcher(RunningProcesses.readTitle(child.pid()).strip()).matches())
        .flatMap(child -> ProcessHandle.of(child.pid()).stream())
        .toList();
  }

  /** Makes the archiver read the status files now. By itself it may sleep for a minute. */
  public static void wake(LocalInstance instance) throws IOException {
    Optional<Postmaster> running =
        Postmaster.of(instance.config().dataDir()).filter(Postmaster::isAlive);
    if (running.isPresent()) {
      of(running.get()).ifPresent(archiver -> archiver.signal(Libc.SIGUSR1));
    }
  }

  /**
   * Lets the archiver finish its current file and begin no other. After a minute or two, PostgreSQL
   * starts a new archiver.
   */
  void stopAfterCurrentFile() {
    signal(Libc.SIGTERM);
  }

  /** Makes a held archiver end, so that PostgreSQL starts a new one now. */
  void restart() {
    signal(Libc.SIGUSR2);
  }

  private void signal(int signal) {
    if (process.isAlive()) {
      Libc.kill((int) process.pid(), signal);
    }
  }
}
