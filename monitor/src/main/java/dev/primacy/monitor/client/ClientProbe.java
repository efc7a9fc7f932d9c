package dev.primacy.monitor.client;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.monitor.ObservedDuration;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link TestClient} regularly, one attempt at a time, and keeps its result. Any thread may
 * call it.
 */
public final class ClientProbe implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(ClientProbe.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);
  // After a promotion, the standbys and the real clients go first.
  private static final Duration START_DELAY = Duration.ofMillis(300);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  // A longer attempt counts as failed, but goes on, so that waiting sessions do not pile up.
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  /** A result holds for one start of the server, in one role. */
  private record Target(long incarnation, boolean isPrimary) {}

  private final Supplier<LocalServerSettings> config;
  private final ChangeGate gate;
  private final Supplier<Optional<String>> topLockHolder;
  private final Runnable onChange;
  private final BackgroundTask attempts = BackgroundTask.create("client-probe");
  private final ApplicationLogins logins;

  // All guarded by this.
  private Optional<MonoTime> failedAt = Optional.empty();
  private Optional<Target> target = Optional.empty();
  private @Nullable TestClient client;
  private ClientProbeResult result = ClientProbeResult.PENDING;
  private Optional<Duration> running = Optional.empty();
  private boolean isLogged;
  private long observedAt = System.nanoTime();

  /**
   * @param topLockHolder describes the session with the most locks; called only while logins fail
   *     for lack of memory
   * @param onChange called from the probe's thread when the state of the result has changed
   */
  public ClientProbe(
      Supplier<LocalServerSettings> config,
      ChangeGate gate,
      Supplier<Optional<String>> topLockHolder,
      Runnable onChange) {
    this.topLockHolder = topLockHolder;
    this.config = config;
    this.gate = gate;
    this.onChange = onChange;
    logins = new ApplicationLogins(config);
  }

  public void onConfirmation(ReportsReceived confirmation) {
    logins.onConfirmation(confirmation);
  }

  /** Adds the result of {@link #observe} to a report. */
  public synchronized AgentReport addResult(AgentReport report) {
    LocalFacts facts = report.facts();
    ClientProbeResult found = observe(facts, report.memory().goal());
    // A new agent has seen no login yet, so the witnesses' time must not count from before it.
    if (found.state() == State.FAILED || failedAt.isEmpty()) {
      failedAt = Optional.of(report.asked());
    }
    return report.with(
        facts.withCondition(
            facts.condition().withClientProbe(found.withTimes(failedAt, logins.observe(report)))));
  }

  /**
   * Returns the result for this server, and begins an attempt if one is due. Call it at least twice
   * a second: a longer gap counts as a stall of the agent.
   */
  public synchronized ClientProbeResult observe(LocalFacts facts, Goal goal) {
    setTarget(findTarget(facts, goal));
    long now = System.nanoTime();
    Duration passed = ObservedDuration.countObservedTime(observedAt, now);
    observedAt = now;
    TestClient current = client;
    if (current == null) {
      return result;
    }
    if (result.lasting().compareTo(ClientProbeResult.MAX_LASTING) < 0) {
      result = new ClientProbeResult(result.state(), result.error(), result.lasting().plus(passed));
    }
    running = running.map(passed::plus);
    if (!result.mayBeHostFault()
        && running.filter(time -> time.compareTo(ATTEMPT_TIMEOUT) > 0).isPresent()) {
      record(current.explainTimeout(ATTEMPT_TIMEOUT));
    }
    attempts.start(Duration.ZERO, () -> attempt(current));
    return result;
  }

  private Optional<Target> findTarget(LocalFacts facts, Goal goal) {
    if (!goal.managesServer() || goal.followsOtherSite() || facts.isStopping()) {
      return Optional.empty();
    }
    Optional<Target> known = target.filter(last -> last.incarnation() == facts.incarnation());
    // Only a primary that is meant for clients gets commits, which could otherwise make it diverge.
    Optional<Target> primary =
        goal.asPrimary().isPresent() || goal.equals(new Goal.Paused(Goal.Paused.Serving.WRITES))
            ? Optional.of(new Target(facts.incarnation(), true))
            : Optional.empty();
    return switch (facts.server()) {
      case ObservedServer.Primary _ -> primary;
      // A standby that lets nobody in does not say how far it has replayed.
      case ObservedServer.Standby standby ->
          standby.replayed().equals(Lsn.ZERO)
              ? Optional.empty()
              : Optional.of(new Target(facts.incarnation(), false));
      // A server that does not answer shows no role. It counts as a standby if it was one at the
      // last probe. Otherwise the goal decides, because a restarted agent knows no earlier role.
      case ObservedServer.Unresponsive _ ->
          known.filter(last -> !last.isPrimary()).or(() -> primary);
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ ->
          Optional.empty();
    };
  }

  private void setTarget(Optional<Target> next) {
    if (!next.equals(target)) {
      if (client != null) {
        client.close();
      }
      target = next;
      client =
          next.map(server -> new TestClient(config, topLockHolder, server.isPrimary()))
              .orElse(null);
      result = ClientProbeResult.PENDING;
      running = Optional.empty();
      attempts.postpone(START_DELAY);
    }
  }

  /** Lets the next attempt commit even on an idle primary. */
  public synchronized void requireCommit() {
    if (client != null) {
      client.requireCommit();
    }
  }

  /** Begins an attempt now, which commits even on an idle primary. */
  public synchronized void request() {
    TestClient current = client;
    if (current != null) {
      current.requireCommit();
      attempts.request(() -> attempt(current));
    }
  }

  /** Waits for the attempts in progress, at most until the deadline. */
  public void awaitAttempts(Deadline deadline) {
    boolean _ = attempts.awaitIdle(deadline.remaining());
  }

  public synchronized State state() {
    return result.state();
  }

  private void attempt(TestClient current) throws IOException, SQLException {
    if (begin(current)) {
      gate.call(ChangeKind.TEST_COMMITS, current::run)
          .filter(outcome -> finish(current, outcome))
          .ifPresent(_ -> onChange.run());
    }
  }

  private synchronized boolean begin(TestClient current) {
    if (!current.equals(client)) {
      return false;
    }
    running = running.or(() -> Optional.of(Duration.ZERO));
    return true;
  }

  private synchronized boolean finish(TestClient current, TestClient.Outcome outcome) {
    if (!current.equals(client)) {
      return false;
    }
    running = Optional.empty();
    attempts.postpone(
        outcome.state() == State.SUCCEEDED || outcome.state() == State.LOCKED_OUT
            ? INTERVAL
            : RETRY_INTERVAL);
    return record(outcome);
  }

  /** Returns whether the state has changed. */
  private boolean record(TestClient.Outcome outcome) {
    ClientProbeResult before = result;
    boolean isNew = outcome.state() != before.state();
    result =
        isNew && outcome.state() == State.SUCCEEDED && !before.mayBeHostFault()
            ? ClientProbeResult.SUCCEEDED
            : new ClientProbeResult(
                outcome.state(), outcome.error(), isNew ? Duration.ZERO : before.lasting());
    // A single failure is part of every crash and shutdown.
    boolean keepsFailing = !result.error().isEmpty() && !before.error().isEmpty();
    if (keepsFailing && !isLogged) {
      LOGGER.warn("the client probe fails: {}", result.error());
    } else if (isLogged && result.error().isEmpty()) {
      LOGGER.info("the client probe succeeds again");
    }
    isLogged = keepsFailing;
    return isNew;
  }

  @Override
  public synchronized void close() {
    attempts.cancel();
    logins.close();
    setTarget(Optional.empty());
  }
}
