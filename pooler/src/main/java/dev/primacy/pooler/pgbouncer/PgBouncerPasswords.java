package dev.primacy.pooler.pgbouncer;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.core.id.Address;
import dev.primacy.os.BackgroundTask;
import dev.primacy.pooler.pgbouncer.PgBouncerAccounts.Account;
import dev.primacy.pooler.pgbouncer.PgBouncerAccounts.Use;
import dev.primacy.pooler.pgbouncer.PgBouncerLogins.Login;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the roles for which PgBouncer could not open a new server connection. Nobody notices such a
 * role while its old connections last, and a change of primary ends them all at once.
 *
 * <p>No secret leaves this process, and no finding contains a part of one.
 */
final class PgBouncerPasswords {

  private static final Logger LOGGER = LoggerFactory.getLogger(PgBouncerPasswords.class);
  private static final Duration INTERVAL = Duration.ofMillis(900);
  // Each question costs the primary a process and a TLS handshake.
  private static final int MAX_QUESTIONS_PER_ROUND = 4;

  private record Finding(String text, boolean isInUse) {}

  private final Path socket;
  private final PgBouncerLogins logins;
  private final BackgroundTask task = BackgroundTask.create("pooler-passwords");
  private final Map<Account, PooledRole> roles = new HashMap<>();
  private volatile Optional<Finding> finding = Optional.empty();

  PgBouncerPasswords(Path socket) {
    this.socket = socket;
    logins = new PgBouncerLogins(socket);
  }

  /** Starts a round in the background if one is due, and adds the last finding to the report. */
  void addTo(PoolerReport.Builder report, Topology topology, PgBouncerAccounts accounts) {
    if (topology.getPhase() == Phase.PHASE_FOLLOWING) {
      return;
    }
    if (topology.getPrimary().getCertain()) {
      Address.parse(topology.getPrimary().getAddress())
          .ifPresent(primary -> task.start(INTERVAL, () -> runRound(primary, accounts)));
    }
    finding.ifPresent(found -> {
      report.setPasswordProblem(found.text());
      if (found.isInUse()) {
        // The managers give each warning of such a report as a reason to refuse a switchover.
        report.setCannotPause(true).clearWarnings().addWarnings(found.text());
      }
    });
  }

  private void runRound(Address primary, PgBouncerAccounts accounts) throws IOException {
    AuthFile file = AuthFile.read(accounts.getSetting("auth_file"));
    List<Use> uses = accounts.listUses(file);
    roles.keySet().retainAll(uses.stream().map(Use::account).collect(Collectors.toSet()));
    uses.forEach(use -> getRole(use).setSecret(use.secret()));
    askServer(primary, accounts, uses);
    confirmKeys(uses, file);
    List<Finding> all =
        uses.stream()
            .flatMap(use ->
                describe(use, accounts).map(text -> new Finding(text, use.isOpen())).stream())
            .sorted(Comparator.comparing(each -> !each.isInUse()))
            .toList();
    String rest = all.size() > 1 ? " (%d more like this)".formatted(all.size() - 1) : "";
    Optional<Finding> next =
        all.stream().findFirst().map(first -> new Finding(first.text() + rest, first.isInUse()));
    if (!next.map(Finding::text).equals(finding.map(Finding::text))) {
      next.ifPresentOrElse(
          found -> LOGGER.warn(found.text()),
          () -> LOGGER.info("PgBouncer's passwords fit the server again"));
    }
    finding = next;
  }

  private PooledRole getRole(Use use) {
    return roles.computeIfAbsent(use.account(), _ -> new PooledRole());
  }

  private void askServer(Address primary, PgBouncerAccounts accounts, List<Use> uses) {
    List<Use> due =
        uses.stream()
            .filter(use -> getRole(use).isDue())
            .sorted(
                Comparator.comparing((Use use) -> !getRole(use).isUrgent())
                    .thenComparingLong(use -> getRole(use).dueAtNanos()))
            .limit(MAX_QUESTIONS_PER_ROUND)
            .toList();
    try {
      for (Use use : due) {
        getRole(use).ask(primary, accounts.settings(), use.account().role(), use.serverDatabase());
      }
    } catch (IOException e) {
      // Other checks report a server that is down or full, and clients that wait in vain.
      LOGGER.debug("cannot compare PgBouncer's passwords with those of {}", primary, e);
    }
  }

  /** A role without clients needs no key, because its next client brings one. */
  private void confirmKeys(List<Use> uses, AuthFile file) throws IOException {
    uses.stream()
        .filter(use -> use.clients() == 0 && getRole(use).findKeyChange().isPresent())
        .forEach(use -> getRole(use).confirmKey());
    List<Use> doubtful =
        uses.stream().filter(use -> getRole(use).findKeyChange().isPresent()).toList();
    if (doubtful.isEmpty()) {
      logins.close();
      return;
    }
    List<Login> open;
    try {
      open = logins.list();
    } catch (IOException e) {
      logins.close();
      throw e;
    }
    for (Use use : doubtful) {
      Instant seen = getRole(use).findKeyChange().orElseThrow();
      Instant since =
          use.secret().isPresent() && file.written().isAfter(seen) ? file.written() : seen;
      if (open.stream().anyMatch(login -> use.account().covers(login) && login.isSince(since))) {
        getRole(use).confirmKey();
      }
    }
  }

  private Optional<String> describe(Use use, PgBouncerAccounts accounts) {
    PooledRole role = getRole(use);
    String name = use.account().role();
    if (role.hasStaleSecret()) {
      return Optional.of(
          "the password of the role %s in %s is not the one that the primary accepts, so new server connections fail and a change of primary locks the role out; run the playbook, or correct or remove that entry and type: systemctl reload pgbouncer"
              .formatted(name, use.place()));
    }
    if (role.findKeyChange().isPresent()) {
      return Optional.of(
          "the role %s has a new password, but PgBouncer uses the old one until a client logs in, so a change of primary would cut its clients; on PgBouncer's host, type this and the new password: systemctl reload pgbouncer; psql -h %s -p %s -U %s -d %s -c 'select pg_sleep(10)'"
              .formatted(
                  name,
                  quote(String.valueOf(socket.getParent())),
                  accounts.getSetting("listen_port"),
                  quote(name),
                  quote(use.database())));
    }
    // The adapter does not show PgBouncer's client certificate, which the server may demand. And
    // behind the wildcard line, any failed login leaves a pool behind.
    return role.findRefusal()
        .filter(_ -> use.isOpen() && accounts.getSetting("server_tls_cert_file").isEmpty())
        .map(message ->
            "the primary refuses new server connections of the role %s, so a change of primary locks it out; let the hba rules admit PgBouncer's host: %s"
                .formatted(name, message));
  }

  private static String quote(String word) {
    return word.matches("[\\w./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
