package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.node.ObservedServer.Upstream;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tests now and then whether a standby could log in to its upstream. A standby that streams does
 * not notice that its password has become wrong. It would be locked out after the next
 * interruption, and commits might then wait for it for ever.
 *
 * <p>Also passes a new password to the WAL receiver, which reads it at each attempt to connect.
 */
public final class UpstreamLogin {

  private static final Duration FILE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration INTERVAL_AFTER_REFUSAL = Duration.ofSeconds(5);

  // Writes wait for the login of the WAL receiver. A second one would compete with it.
  private static final Duration AFTER_ATTACH = Duration.ofSeconds(1);
  private static final String REFUSED_LOGIN = "28"; // the class of SQLSTATE
  private static final String WRONG_PASSWORD = "28P01";

  private final LocalServerSettings config;
  private final BackgroundTask tests = BackgroundTask.create("upstream-login");
  private volatile Optional<String> refusal = Optional.empty();
  private Optional<Upstream> tested = Optional.empty();
  private @Nullable Deadline fileDue;

  public UpstreamLogin(LocalServerSettings config) {
    this.config = config;
  }

  /**
   * Begins the next test if it is due and none is in progress.
   *
   * @return why the upstream refused the last login, and what to do, in words for operators
   */
  public Optional<String> testIfDue(Optional<Upstream> upstream) throws IOException {
    if (!upstream.equals(tested)) {
      tested = upstream;
      tests.postpone(AFTER_ATTACH);
      refusal = Optional.empty();
    }
    if (fileDue == null || fileDue.hasPassed()) {
      fileDue = Deadline.after(FILE_INTERVAL);
      if (new HostOwnedFiles(config).refreshPassFile()) {
        tests.postpone(Duration.ZERO);
      }
    }
    Optional<Address> address = upstream.flatMap(u -> Address.parse(u.address()));
    address.ifPresent(
        to -> tests.start(refusal.isPresent() ? INTERVAL_AFTER_REFUSAL : INTERVAL, () -> test(to)));
    return refusal;
  }

  private void test(Address upstream) {
    try (Connection _ = new CopySource(config, upstream).connectForReplication()) {
      refusal = Optional.empty();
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
