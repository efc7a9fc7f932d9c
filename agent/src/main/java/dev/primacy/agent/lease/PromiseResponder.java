package dev.primacy.agent.lease;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.EpochPromise;
import dev.primacy.core.report.AgentReport;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers the primary's {@link FollowerCheck} while this node's server cannot: it is down,
 * recovers, is cloned, or waits for the managers after a restart. Only clusters with a lease need
 * that.
 */
public final class PromiseResponder implements AutoCloseable {
  private static final Logger LOGGER = LoggerFactory.getLogger(PromiseResponder.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration RECONNECT_BACKOFF = Duration.ofSeconds(2);
  private static final Duration MAX_SESSION_DURATION = Duration.ofMinutes(1);

  private final BackgroundTask task = BackgroundTask.create("promise-responder");
  private final Supplier<LocalServerSettings> settings;
  private volatile Optional<EpochPromise> promise = Optional.empty();
  private volatile Optional<Address> primary = Optional.empty();

  public PromiseResponder(Supplier<LocalServerSettings> settings) {
    this.settings = settings;
  }

  /**
   * Takes the promise from a report. Call this before the report is sent: once a manager relies on
   * the new promise, this agent must no longer confirm the old one to the primary.
   *
   * @param lastHeard the primary that the managers last named to this process
   */
  public void onReport(AgentReport report, Optional<Address> lastHeard) {
    promise = Optional.of(report.memory().toPromise(report.node()));
    primary = report.findPrimaryToAnswer(settings.get().cluster().policy(), lastHeard);
    primary.ifPresent(address -> task.start(RECONNECT_BACKOFF, () -> answerAt(address)));
  }

  private void answerAt(Address address) {
    try (Connection session = new CopySource(settings.get(), address).connect()) {
      boolean _ =
          Deadline.after(MAX_SESSION_DURATION)
              .await(
                  INTERVAL,
                  () -> {
                    new PromiseExchange(session).answer(() -> promise.orElseThrow());
                    return task.isShutDown() || !primary.equals(Optional.of(address));
                  });
    } catch (SQLException | IOException e) {
      LOGGER.debug("cannot answer the primary at {}", address, e);
    }
  }

  @Override
  public void close() {
    task.cancel();
  }
}
