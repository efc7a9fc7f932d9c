package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.Trouble;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.TaskWorker;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Tests now and then whether a standby could log in to its upstream. A standby that streams does
 * not notice that its password has become wrong. It would be locked out after the next
 * interruption, and commits might then wait for it for ever.
 *
 * <p>Also passes a new password to the WAL receiver, which reads it at each attempt to connect.
 */
public final class UpstreamLogin implements Resource<Boolean, RepairPlan.Repair> {

  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

  // The first test login is delayed. Writes wait for the login of the WAL receiver, and a test
  // login would compete with it.
  private static final Duration FIRST_LOGIN_DELAY = Duration.ofSeconds(1);
  private static final String REFUSED_LOGIN = "28"; // the class of SQLSTATE
  private static final String WRONG_PASSWORD = "28P01";

  private final LocalServerSettings config;
  private volatile Optional<String> refusal = Optional.empty();
  private volatile Optional<Upstream> tested = Optional.empty();
  private int passwordChanges;

  public UpstreamLogin(LocalInstance instance) {
    this.config = instance.config();
  }

  /** Keeps a standby's password file up to date, and tests its login in the background. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(turn -> turn.standby().ifPresent(this::recordUpstream));
    reconciliation.add(RepairPlan.PASSWORD_FILE, this);
    reconciliation.addCheck(
        turn ->
            Schedule.every(refusal.isPresent() ? RETRY_INTERVAL : INTERVAL)
                .rerunOnChange(List.of(tested, passwordChanges), FIRST_LOGIN_DELAY)
                .onlyIf(applies(turn)),
        _ -> tested.flatMap(upstream -> Address.parse(upstream.address())).ifPresent(this::test),
        new TaskWorker("upstream-login"));
  }

  /** Returns why the upstream refused the last login, and what to do, in words for operators. */
  public Optional<Trouble> findTrouble(Turn turn) {
    return applies(turn)
        ? refusal.map(why -> new Trouble(Trouble.Kind.LOGIN_REFUSED, why))
        : Optional.empty();
  }

  private static boolean applies(Turn turn) {
    return turn.standby().isPresent() && !turn.isPaused();
  }

  private void recordUpstream(ObservedServer.Standby standby) {
    Optional<Upstream> upstream = standby.upstream().filter(found -> !found.isSource());
    if (!upstream.equals(tested)) {
      tested = upstream;
      refusal = Optional.empty();
    }
  }

  @Override
  public Boolean read(Turn turn) throws IOException {
    return new HostOwnedFiles(config).isPassFileOutdated();
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws IOException {
    if (new HostOwnedFiles(config).refreshPassFile()) {
      passwordChanges++;
    }
  }

  private void test(Address upstream) {
    try (Connection _ = new CopySource(config, upstream).connectForReplication()) {
      refusal = Optional.empty();
    } catch (SQLInvalidAuthorizationSpecException e) {
      refusal =
          Optional.of(
              "once this standby's connection ends, it receives no WAL any more: "
                  + FailureText.describe(e));
    } catch (SQLException e) {
      // Any other failure says nothing about the login: the upstream may be down or busy.
      String state = String.valueOf(e.getSQLState());
      refusal =
          state.startsWith(REFUSED_LOGIN)
              ? Optional.of(describeRefusal(upstream, e))
              : Optional.empty();
    } catch (IOException e) {
      refusal = Optional.of("the replication password cannot be read: " + FailureText.describe(e));
    }
  }

  private String describeRefusal(Address upstream, SQLException e) {
    String fix =
        WRONG_PASSWORD.equals(e.getSQLState())
            ? "correct %s if it differs from the primary's; otherwise the role was changed or has expired"
                .formatted(config.replication().passwordFile())
            : "let the role log in, and allow it in pg_hba.conf of that server";
    return ("%s does not let this standby log in: once its connection ends, it receives no WAL any"
            + " more; %s (%s)")
        .formatted(upstream, fix, e.getMessage());
  }
}
