package dev.primacy.pooler.pgbouncer;

import static java.util.stream.Collectors.toSet;

import dev.primacy.os.Deadline;
import dev.primacy.pooler.pgbouncer.PgBouncerAdmin.Feature;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends server connections that lead to the wrong server, and the clients that use them. Other
 * clients stay, if this version of PgBouncer can tell them apart (decision 0070).
 */
final class PgBouncerCutter {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerCutter.class);
  private static final String LOGIN_TIMEOUT_KEY = "client_login_timeout";

  private static final String SHOW_SOCKETS = "SHOW SOCKETS";

  // How long a login may last while the adapter waits for one to end.
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration LOGIN_INTERVAL = Duration.ofMillis(5);

  private final PgBouncerAdmin admin;
  private final PgBouncerHold hold;
  private final PgBouncerUndo undo;

  PgBouncerCutter(PgBouncerAdmin admin, PgBouncerHold hold, PgBouncerUndo undo) {
    this.undo = undo;
    this.admin = admin;
    this.hold = hold;
  }

  /**
   * Cuts server connections of these databases. It may begin a hold.
   *
   * @param why completes "the connections were cut, because"
   */
  void cut(List<PgBouncerDatabase> databases, List<PgBouncerServer> servers, String why)
      throws IOException {
    // This closes the connections that no client uses, and keeps the others from being used again.
    // It also aborts logins, after which a pool that is not paused refuses its clients for a while.
    List<PgBouncerDatabase> affected = select(databases, servers, each -> !each.isObsolete());
    hold.begin(affected);
    for (PgBouncerDatabase database : affected) {
      admin.run(database.formatCommand("RECONNECT"));
    }
    Set<String> clients =
        servers.stream()
            .filter(PgBouncerServer::hasClient)
            .map(PgBouncerServer::client)
            .collect(toSet());
    if (!clients.isEmpty()) {
      cutClients(
          select(databases, servers, PgBouncerServer::hasClient),
          // A client that has got rid of its connection meanwhile is not affected.
          client -> clients.contains(client.get("ptr")) && !"".equals(client.get("link")),
          why);
      // KILL_CLIENT does not find a client that waits for its auth_query.
      endLogins(
          listLogins(
              List.of(SHOW_SOCKETS),
              login -> clients.contains(login.get("ptr")) && !"".equals(login.get("link"))));
    }
  }

  /** Cuts all clients of these databases, even those that wait. It may begin a hold. */
  void cutAll(List<PgBouncerDatabase> databases, String why) throws IOException {
    cutClients(databases, PgBouncerDatabase.matchRowsOf(databases), why);
  }

  private static List<PgBouncerDatabase> select(
      List<PgBouncerDatabase> databases,
      List<PgBouncerServer> servers,
      Predicate<PgBouncerServer> which) {
    Set<String> names =
        servers.stream().filter(which).map(PgBouncerServer::database).collect(toSet());
    return databases.stream().filter(database -> names.contains(database.name())).toList();
  }

  private void cutClients(
      List<PgBouncerDatabase> databases, Predicate<Map<String, String>> which, String why)
      throws IOException {
    if (!admin.has(Feature.KILL_CLIENT)) {
      killDatabases(databases);
      LOGGER.info(
          "all clients of {} were cut, because {}; PgBouncer {} could spare the idle ones",
          String.join(", ", databases.stream().map(PgBouncerDatabase::name).toList()),
          why,
          Feature.KILL_CLIENT.describeFirstVersion());
      return;
    }
    List<Map<String, String>> clients = admin.select("SHOW CLIENTS", which);
    for (Map<String, String> client : clients) {
      try {
        admin.run("KILL_CLIENT " + client.get("id"));
      } catch (PgBouncerConsole.CommandRefused e) {
        if (!String.valueOf(e.getMessage()).contains("client not found")) {
          throw e;
        }
      }
    }
    LOGGER.info("{} of PgBouncer's clients had to be cut, because {}", clients.size(), why);
  }

  /**
   * Before 1.26.2, KILL frees memory that a client still uses if it is logging in, and the end of
   * that login crashes PgBouncer. A disabled database refuses the client first. KILL also crashes
   * it by handing a server to a waiting client (CVE-2026-145684), which RECONNECT prevents.
   */
  private void killDatabases(List<PgBouncerDatabase> databases) throws IOException {
    hold.begin(databases);
    Set<String> begun = new HashSet<>();
    for (PgBouncerDatabase database : databases) {
      admin.run(database.formatCommand("RECONNECT"));
      undo.disable(database);
      // The clients that were cut connect again at once. Their logins are no danger, and waiting
      // for those would refuse them.
      begun.addAll(
          listLogins(
              List.of(database.formatCommand("KILL"), SHOW_SOCKETS), PgBouncerCutter::hasPool));
    }
    endLogins(begun);
  }

  /** Ends a cut, also one that an error or the end of an adapter has interrupted. */
  void finish() throws IOException {
    endLogins(listLogins(List.of(SHOW_SOCKETS), PgBouncerCutter::hasPool));
  }

  /**
   * Waits until these logins have ended, and lets PgBouncer cut the slow ones.
   *
   * @throws IOException if one remains; a disabled database then stays so until {@link #finish}
   */
  private void endLogins(Set<String> begun) throws IOException {
    if (!begun.isEmpty()) {
      undo.set(LOGIN_TIMEOUT_KEY, LOGIN_TIMEOUT.toSeconds());
      if (!Deadline.after(LOGIN_TIMEOUT.multipliedBy(3))
          .await(
              LOGIN_INTERVAL,
              () ->
                  listLogins(List.of(SHOW_SOCKETS), _ -> true).stream()
                      .noneMatch(begun::contains))) {
        throw new IOException(
            "PgBouncer has not ended a login that could crash it, so its clients cannot continue yet; if this lasts, restart PgBouncer");
      }
    }
    undo.run();
  }

  /** After a KILL, the console cannot tell the databases of the logins any more. */
  private static boolean hasPool(Map<String, String> login) {
    return !"(nodb)".equals(login.get("database"));
  }

  private Set<String> listLogins(List<String> commands, Predicate<Map<String, String>> which)
      throws IOException {
    return admin.select(commands, which.and(row -> "cl_login".equals(row.get("state")))).stream()
        .map(row -> row.get("ptr") + " " + row.get("port"))
        .collect(toSet());
  }
}
