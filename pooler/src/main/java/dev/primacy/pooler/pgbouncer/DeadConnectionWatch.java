package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.TcpLimits;
import dev.primacy.api.v1.DeadConnectionCut;
import dev.primacy.core.id.Address;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.WallClock;
import dev.primacy.os.linux.Sockets;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Cuts PgBouncer's server connections that a firewall has forgotten. PgBouncer's own {@code
 * tcp_user_timeout} would also cut a client that only reads slowly.
 */
final class DeadConnectionWatch {

  private final PgBouncerAdmin admin;
  private final PgBouncerCutter cutter;
  private final SilentConnections silent = new SilentConnections();
  private final BackgroundTask probe = BackgroundTask.create("pooler-probe");
  private final Map<InetSocketAddress, Long> reachedAt = new ConcurrentHashMap<>();
  private Optional<DeadConnectionCut> lastCut = Optional.empty();

  DeadConnectionWatch(PgBouncerAdmin admin, PgBouncerCutter cutter) {
    this.admin = admin;
    this.cutter = cutter;
  }

  void cutDeadConnections(List<PgBouncerDatabase> databases) throws IOException {
    List<PgBouncerServer> servers = admin.listServers(databases);
    silent.update(
        Sockets.readUnanswered(servers.stream().flatMap(each -> each.tcp().stream()).toList()),
        reachedAt,
        System.nanoTime());
    List<InetSocketAddress> unreached = silent.listUnreached(false);
    if (!unreached.isEmpty()) {
      probe.start(Duration.ZERO, () -> unreached.forEach(this::tryToConnect));
    }
    List<PgBouncerServer> dead = servers.stream().filter(s -> findSilence(s).isPresent()).toList();
    cutter.cut(databases, dead, "PostgreSQL has stopped answering on their connections");
    List<Duration> waits =
        dead.stream()
            .filter(PgBouncerServer::hasClient)
            .flatMap(server -> findSilence(server).stream())
            .sorted(Comparator.reverseOrder())
            .toList();
    if (!waits.isEmpty()) {
      lastCut =
          Optional.of(
              DeadConnectionCut.newBuilder()
                  .setAtMillis(WallClock.millis())
                  .setClients(waits.size())
                  .setWaitedMillis((int) waits.getFirst().toMillis())
                  .build());
    }
  }

  private Optional<Duration> findSilence(PgBouncerServer server) {
    return server.tcp().flatMap(silent::findIfDead);
  }

  private void tryToConnect(InetSocketAddress server) {
    long begun = System.nanoTime();
    try (Socket socket = new Socket()) {
      socket.connect(server, TcpLimits.CONNECT_TIMEOUT_MILLIS);
      reachedAt.put(server, begun);
    } catch (IOException _) {
      // findProblem reports it if it lasts.
    }
  }

  Optional<DeadConnectionCut> lastCut() {
    return lastCut;
  }

  Optional<String> findProblem() {
    return silent.listUnreached(true).stream()
        .map(server ->
            "its clients hang, because its host gets no answer from PostgreSQL at %s; check the network and the firewalls between them"
                .formatted(new Address(server.getAddress().getHostAddress(), server.getPort())))
        .findFirst();
  }
}
