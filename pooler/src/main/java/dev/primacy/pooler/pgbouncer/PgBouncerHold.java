package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.Deadline;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the clients of the cluster's databases wait, and lets them continue. */
final class PgBouncerHold {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerHold.class);
  private static final Duration DRAIN_INTERVAL = Duration.ofMillis(2);

  private final String who;
  private final PgBouncerAdmin admin;
  private final PgBouncerRoutes routes;
  private final PgBouncerUndo undo;

  // PgBouncer hides a database behind * while it has no connection, but keeps it paused.
  private final SavedList pausedBehindWildcard;

  // Whether the adapter has to resume the paused databases. A previous adapter may have left some.
  private boolean holds = true;
  private long heldSince = System.nanoTime();

  PgBouncerHold(
      String who,
      PgBouncerAdmin admin,
      PgBouncerRoutes routes,
      SavedList pausedBehindWildcard,
      PgBouncerUndo undo) {
    this.who = who;
    this.undo = undo;
    this.admin = admin;
    this.routes = routes;
    this.pausedBehindWildcard = pausedBehindWildcard;
  }

  boolean isInEffect() {
    return holds;
  }

  /** Returns the time since the last hold began. */
  Duration measure() {
    return Duration.ofNanos(System.nanoTime() - heldSince);
  }

  /** Holds new transactions, and closes the server connections that no client uses. */
  void begin(List<PgBouncerDatabase> databases) throws IOException {
    if (databases.isEmpty()) {
      return;
    }
    pausedBehindWildcard.addAll(
        databases.stream()
            .map(PgBouncerDatabase::name)
            .filter(name -> !routes.hasLineFor(name))
            .toList());
    if (!holds) {
      holds = true;
      heldSince = System.nanoTime();
    }
    admin.beginPause(databases);
  }

  /**
   * Holds new transactions, and returns whether the open ones have ended in time. Sessions would
   * not end by themselves. The primary ends them when it stops.
   */
  boolean drain(Duration limit) throws IOException {
    Deadline deadline = Deadline.after(limit);
    List<PgBouncerDatabase> databases = routes.listDatabases();
    // A pause aborts logins. One that hangs must not prevent the switchover that may repair it.
    boolean _ = admin.awaitLogins(databases);
    begin(databases);
    boolean isDrained =
        deadline.await(
            DRAIN_INTERVAL,
            () ->
                admin.listServers(databases).stream()
                    .noneMatch(server ->
                        server.hasClient() && server.use() == PgBouncerServer.Use.TRANSACTION));
    if (!isDrained) {
      LOGGER.warn(
          "a transaction did not end in {} s, so the switchover is cancelled", limit.toSeconds());
    }
    return isDrained;
  }

  void release() throws IOException {
    if (!holds) {
      return;
    }
    List<String> paused =
        routes.listDatabases().stream()
            .filter(PgBouncerDatabase::paused)
            .map(PgBouncerDatabase::name)
            .toList();
    List<String> hidden =
        pausedBehindWildcard.list().stream().filter(name -> !paused.contains(name)).toList();
    if (!paused.isEmpty()) {
      resumeWithoutDelay(paused);
      LOGGER.info("the pause of the {} has ended after {} ms", who, measure().toMillis());
    }
    for (String name : hidden) {
      try {
        resume(name);
      } catch (PgBouncerConsole.CommandRefused e) {
        LOGGER.debug("{} is no longer paused: {}", name, e.getMessage());
      }
    }
    holds = false;
    pausedBehindWildcard.clear();
  }

  /**
   * After a failed or aborted login, a pool that is not paused refuses each new request until a
   * login has succeeded. So that login must not wait for server_login_retry.
   */
  private void resumeWithoutDelay(List<String> names) throws IOException {
    undo.set(PgBouncerSettings.LOGIN_RETRY, 0);
    for (String name : names) {
      resume(name);
    }
    undo.run();
  }

  private void resume(String name) throws IOException {
    admin.run(PgBouncerDatabase.of(name, Map.of()).formatCommand("RESUME"));
  }
}
