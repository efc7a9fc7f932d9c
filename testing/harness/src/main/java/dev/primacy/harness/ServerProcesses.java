package dev.primacy.harness;

import dev.primacy.localcluster.NodePostgres;
import dev.primacy.os.linux.RunningProcesses;
import java.util.List;
import java.util.stream.Stream;

/** Finds the processes of a node's PostgreSQL server, so that a test can freeze or kill them. */
public final class ServerProcesses {

  private ServerProcesses() {}

  /** Returns the postmaster and all processes that it started; empty if it does not run. */
  public static List<ProcessHandle> list(NodePostgres server) {
    return server.findPostmaster().stream()
        .flatMap(postmaster -> Stream.concat(Stream.of(postmaster), postmaster.descendants()))
        .toList();
  }

  /** Returns the server's processes whose title contains this word. */
  public static List<ProcessHandle> list(NodePostgres server, String kind) {
    return list(server).stream()
        .filter(process -> RunningProcesses.readTitle((int) process.pid()).contains(kind))
        .toList();
  }
}
