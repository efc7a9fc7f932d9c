package dev.primacy.postgres.process;

import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.os.linux.Sockets;
import java.io.IOException;
import java.nio.file.Path;

/** Tells what the processes of PostgreSQL do, without a session. */
public final class ServerProcesses {

  private static final int PAGE = 8192;

  private ServerProcesses() {}

  /** Whether a process of PostgreSQL works in the data directory, also one that is starting. */
  public static boolean hasPostgresIn(Path data) throws IOException {
    Path home = data.toRealPath();
    return RunningProcesses.listAll().stream()
        .filter(p -> p.name().startsWith("post") && !p.isZombie())
        .flatMap(p -> RunningProcesses.readWorkingDirectory(p.pid()).stream())
        .anyMatch(home::equals);
  }

  /**
   * Returns a text that changes while a process reads or writes files, or while the peer of its
   * socket takes data. CPU time would not do: a logical walsender uses all that it gets while it
   * waits for a silent client.
   */
  public static String readIoProgress(RunningProcesses.ProcessInfo process) {
    int pid = process.pid();
    long pages = RunningProcesses.readIoBytes(pid) / PAGE;
    // A long sync moves no bytes, but wakes the process whenever the disk has done a part.
    long wakeUps = process.state() == 'D' ? RunningProcesses.readVoluntarySwitches(pid) : 0;
    boolean isSender = RunningProcesses.readTitle(pid).contains(" walsender ");
    long unsent = isSender ? Sockets.readUnsentBytes(pid) / PAGE : 0;
    return pid + " " + pages + " " + wakeUps + " " + unsent;
  }

  /** Returns whether the peer of a TCP socket of this process is behind with reading. */
  public static boolean waitsForPeer(int pid) {
    return Sockets.readUnsentBytes(pid) >= PAGE;
  }
}
