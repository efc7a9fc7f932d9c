package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.datadir.StaleLockFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After a power cut, a server starts again, whatever its lock files contain. */
@ExtendWith(OrdinaryUser.class)
class StaleLockFilesIT {

  /** What a power cut leaves of a lock file. */
  enum Left {
    NUMBER_OF_ANOTHER_PROCESS,
    NUMBER_OF_A_THREAD,
    NOTHING_IN_IT,
    ZEROS
  }

  private TestCluster cluster;
  private TestServer a;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void theDataDirectoryIsNotLockedForEver(Left left) throws Exception {
    startsWith(pidFile(), left);
  }

  @ParameterizedTest
  @EnumSource
  void theSocketIsNotLockedForEver(Left left) throws Exception {
    startsWith(socketLock(a), left);
  }

  private void startsWith(Path lock, Left left) throws Exception {
    String before = Files.readString(lock);
    a.kill();
    TestCluster.await().until(() -> a.facts().server() instanceof ObservedServer.Down);
    a.does(new Stop());
    Files.writeString(lock, remains(before, left));
    a.restartAgent();
    a.does(new StartDetached());
  }

  private static String remains(String before, Left left) throws IOException {
    String rest = before.substring(before.indexOf('\n'));
    return switch (left) {
      case NUMBER_OF_ANOTHER_PROCESS -> ProcessHandle.current().pid() + rest;
      case NUMBER_OF_A_THREAD -> thread() + rest;
      case NOTHING_IN_IT -> "";
      case ZEROS -> "\0".repeat(before.length());
    };
  }

  /** A thread of this process that is not its first, so no directory of processes lists it. */
  private static String thread() throws IOException {
    String first = Long.toString(ProcessHandle.current().pid());
    try (var threads = Files.list(Path.of("/proc/self/task"))) {
      return threads
          .map(t -> t.getFileName().toString())
          .filter(t -> !t.equals(first))
          .findFirst()
          .orElseThrow();
    }
  }

  @Test
  void theFilesOfARunningServerStay() throws Exception {
    new StaleLockFiles(a.config).remove(a.config.dataDir());
    assertThat(pidFile()).exists();
    assertThat(socketLock(a)).exists();
  }

  @Test
  void evenEmptyFilesOfARunningServerStay() throws Exception {
    Path lock = socketLock(a);
    String pid = Files.readString(pidFile());
    String socket = Files.readString(lock);
    Files.writeString(pidFile(), "");
    Files.writeString(lock, "");
    new StaleLockFiles(a.config).remove(a.config.dataDir());
    assertThat(pidFile()).exists();
    assertThat(lock).exists();
    Files.writeString(pidFile(), pid);
    Files.writeString(lock, socket);
  }

  @Test
  void aSocketOfAnotherServerStays() throws Exception {
    TestServer b = cluster.detached("b");
    Path lock = socketLock(a);
    a.kill();
    a.does(new Stop());
    Files.copy(socketLock(b), lock, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
    new StaleLockFiles(a.config).remove(a.config.dataDir());
    assertThat(lock).exists();
    Files.delete(lock);
  }

  private Path pidFile() {
    return a.config.dataDir().resolve("postmaster.pid");
  }

  private static Path socketLock(TestServer server) {
    return server
        .config
        .admin()
        .socketDir()
        .resolve(".s.PGSQL." + server.config.listen().port() + ".lock");
  }
}
