package dev.primacy.localcluster;

import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.SharedMemory;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Removes the System V shared memory segment that a killed postmaster leaves in the kernel.
 * PostgreSQL itself removes it only at the next start with the same data. The playground deletes
 * its data, and the number of segments on a host is limited.
 */
final class OrphanedMemory {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private OrphanedMemory() {}

  /** Removes the segment that {@code postmaster.pid} names, if no process is attached to it. */
  static void remove(OsUser user, Path dataDir) {
    try {
      List<String> lines = user.readLastLines(dataDir.resolve(NodePostgres.PID_FILE));
      Optional<SharedMemory> memory = Postmaster.parse(dataDir, lines).flatMap(Postmaster::memory);
      if (memory.isPresent() && memory.get().isOrphaned()) {
        List<String> command = List.of("ipcrm", "-m", Long.toString(memory.get().id()));
        ProgramRunner.run(user.isolateCommand(command), "", TIMEOUT);
      }
    } catch (IOException e) {
      // The segment stays until the host restarts.
    }
  }
}
