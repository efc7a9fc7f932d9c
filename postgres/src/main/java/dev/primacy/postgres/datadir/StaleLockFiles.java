package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.os.linux.Sockets;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.process.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Removes the lock files that a crash left behind and that PostgreSQL refuses to start with.
 *
 * <p>PostgreSQL removes such a file itself if no process has the number in it. But after a power
 * cut, the number may belong to any other process, or to one of its threads; and the file may be
 * empty. Then PostgreSQL asks for somebody who deletes the file by hand.
 */
public record StaleLockFiles(LocalServerSettings config) {

  /**
   * Removes {@code postmaster.pid} and the lock file of the socket, each only if no server uses it.
   * Call it only while no process of this data directory's server is left.
   */
  public void remove(Path data) throws IOException {
    Path pidFile = data.resolve("postmaster.pid");
    if (blocksStart(pidFile) && !ServerProcesses.hasPostgresIn(data)) {
      DurableFiles.delete(pidFile);
    }
    String socket = ".s.PGSQL." + config.listen().port();
    Path socketLock = config.admin().socketDir().resolve(socket + ".lock");
    if (blocksStart(socketLock) && !isSocketInUse(socketLock, socket)) {
      DurableFiles.delete(socketLock);
    }
  }

  /** Whether PostgreSQL would neither accept nor replace the file. */
  private static boolean blocksStart(Path file) throws IOException {
    return Files.exists(file)
        && parsePid(readLines(file))
            .map(pid -> RunningProcesses.find(pid).isPresent())
            .orElse(true);
  }

  /**
   * Whether another server uses the socket. Its data directory is in the file. If the file is
   * empty, only the kernel's list of sockets shows it.
   */
  private static boolean isSocketInUse(Path lock, String socket) throws IOException {
    List<String> lines = readLines(lock);
    boolean owned =
        parsePid(lines).isPresent()
            && lines.size() > 1
            && Postmaster.parse(Path.of(lines.get(1)), lines)
                .filter(Postmaster::isAlive)
                .isPresent();
    return owned || Sockets.hasUnixSocket(socket);
  }

  private static List<String> readLines(Path file) throws IOException {
    return DurableFiles.read(file).stream().flatMap(String::lines).toList();
  }

  /** The process ID in the first line; a single-user server writes it as a negative number. */
  private static Optional<Integer> parsePid(List<String> lines) {
    try {
      return lines.isEmpty()
          ? Optional.empty()
          : Optional.of(Math.abs(Integer.parseInt(lines.getFirst().strip()))).filter(p -> p > 0);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
