package dev.primacy.fencing;

import dev.primacy.core.order.Lease;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.NewerStateException;
import dev.primacy.os.linux.Sysctl;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The file in which an agent saves its lease for the next agent process. PostgreSQL keeps
 * acknowledging commits while no agent runs, so the next agent must know when the lease expires.
 *
 * <p>The file is not fsynced, because a crash of the host ends the server and thus the lease. All
 * processes of one boot of Linux share the monotonic clock. A lease from an earlier boot is
 * ignored.
 */
public final class LeaseFile {

  private static final String VERSION = "primacy agent lease 1";

  private final Path file;
  private final Sysctl kernel;

  public LeaseFile(Path directory) {
    this(directory, Sysctl.HOST);
  }

  LeaseFile(Path directory, Sysctl kernel) {
    this.file = AgentFile.LEASE.pathIn(directory);
    this.kernel = kernel;
  }

  /** Reads the lease of an earlier agent; empty if there is none or it is from an earlier boot. */
  public Optional<Lease> load() throws IOException {
    try {
      List<String> lines = DurableFiles.read(file).orElse("").lines().toList();
      // A file of an unknown format is an error. If the agent ignored the lease in it, a primary
      // that is cut off would keep running.
      if (!lines.isEmpty()
          && lines.get(0).matches("primacy agent lease \\d+")
          && !lines.get(0).equals(VERSION)) {
        throw new NewerStateException(file.toString(), "its format is unknown");
      }
      boolean ours = lines.size() == 5 && lines.get(0).equals(VERSION) && isThisBoot(lines.get(1));
      return ours
          ? Optional.of(
              new Lease(
                  Long.parseLong(lines.get(2)),
                  new MonoTime(Long.parseLong(lines.get(3))),
                  Duration.ofNanos(Long.parseLong(lines.get(4)))))
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /**
   * Reads the lease for a starting agent, and marks it as inherited on disk. Otherwise an agent
   * that fails again and again would get time to start each time, and never stop its server.
   */
  public Optional<Lease> inherit() throws IOException {
    Optional<Lease> found = load();
    Optional<Lease> marked = found.map(Lease::asInherited);
    try {
      save(marked);
      return found;
    } catch (IOException e) {
      return marked;
    }
  }

  /** Saves the lease, or deletes the file if there is no lease. */
  public void save(Optional<Lease> lease) throws IOException {
    if (lease.isEmpty()) {
      Files.deleteIfExists(file);
      return;
    }
    Lease held = lease.get();
    DurableFiles.writeWithoutSync(
        file,
        "%s\n%s\n%d\n%d\n%d\n"
            .formatted(
                VERSION,
                kernel.readBootId(),
                held.agent(),
                held.asked().nanos(),
                held.length().toNanos()));
  }

  private boolean isThisBoot(String written) throws IOException {
    String now = kernel.readBootId();
    return !now.isEmpty() && now.equals(written);
  }
}
