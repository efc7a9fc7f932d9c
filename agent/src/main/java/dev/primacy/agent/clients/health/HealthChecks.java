package dev.primacy.agent.clients.health;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.WallClock;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Answers health checks from the agent's last report and the managers' last word. Any thread may
 * use it.
 */
public final class HealthChecks {

  // The default of Patroni's ttl, after which its liveness check fails.
  private static final Duration MAX_REPORT_AGE = Duration.ofSeconds(30);
  private static final Duration HANDOVER_GRACE_PERIOD = Duration.ofSeconds(5);
  // How long after the first report a silent server or manager is waited for.
  private static final Duration START_GRACE_PERIOD = Duration.ofSeconds(2);

  private record Timed<T>(T value, long at) {}

  private final PrimaryEvidence evidence = new PrimaryEvidence();
  private final Runnable requestCommit;
  private final LongSupplier nanoTime;
  private volatile Optional<Timed<AgentReport>> latest = Optional.empty();
  private volatile Optional<AgentReport> lastAnswering = Optional.empty();
  private volatile Optional<Timed<PatroniChecks>> lastStreaming = Optional.empty();
  private volatile NodeStanding lastHeard = NodeStanding.getDefaultInstance();
  private volatile boolean isManaged;
  private volatile boolean hadStandbys;
  private volatile long handoverAt;
  private volatile long volumeStalledAt;
  private volatile long firstReportAt;
  private volatile long managersHeardAtSeconds;

  /**
   * @param requestCommit begins a test commit, whose success is passed to {@link #onCommit}
   */
  public HealthChecks(Runnable requestCommit) {
    this(requestCommit, System::nanoTime);
  }

  HealthChecks(Runnable requestCommit, LongSupplier nanoTime) {
    this.requestCommit = requestCommit;
    this.nanoTime = nanoTime;
    handoverAt = nanoTime.getAsLong() - HANDOVER_GRACE_PERIOD.toNanos();
    volumeStalledAt = handoverAt;
  }

  /** Takes the saved state. It passes no check, but says whether the server is managed. */
  public void onStart(AgentMemory saved) {
    isManaged = isManaged(saved);
  }

  public void onReport(AgentReport report) {
    long now = nanoTime.getAsLong();
    boolean isObserved = report.memory().goal().isObserving();
    if (report.memory().goal() instanceof Goal.Adopt
        || latest
            .filter(last -> last.value().memory().goal().isObserving() != isObserved)
            .isPresent()) {
      handoverAt = now;
    }
    if (!(report.server() instanceof ObservedServer.Unresponsive)) {
      lastAnswering = Optional.of(report);
    }
    if (latest.isEmpty()) {
      firstReportAt = now;
    }
    latest = Optional.of(new Timed<>(report, now));
    isManaged = isManaged(report.memory());
    Optional.of(buildChecks(report))
        .filter(PatroniChecks::isStreaming)
        .ifPresent(checks -> lastStreaming = Optional.of(new Timed<>(checks, now)));
  }

  /**
   * Keeps the last report of a primary valid while a stalled volume may block the agent's loop. Its
   * sessions only wait, and each health check still needs new evidence that it was not replaced.
   */
  public void onVolumeStall() {
    volumeStalledAt = nanoTime.getAsLong();
  }

  /** Takes the {@link System#nanoTime} at which an acknowledged commit began. */
  public void onCommit(long begun) {
    evidence.onCommit(begun);
  }

  public void onConfirmation(NodeStanding standing) {
    evidence.onConfirmation(standing);
    managersHeardAtSeconds = WallClock.now().getEpochSecond();
    lastHeard = evidence.nodeStatus().orElse(standing);
    hadStandbys = hasStandbys() || (hadStandbys && isWithin(HANDOVER_GRACE_PERIOD, handoverAt));
  }

  /** Whether Primacy controls the server, or is taking it over. */
  public boolean isManaged() {
    return isManaged;
  }

  private static boolean isManaged(AgentMemory memory) {
    return memory.enrolled() && memory.goal().managesOrAdoptsServer();
  }

  /** Whether a new agent knows enough for its answers. A standby needs its lag from a manager. */
  boolean isInformed() {
    return latest.isPresent()
        && (!isWithin(START_GRACE_PERIOD, firstReportAt)
            || lastStreaming.isPresent()
            || lastAnswering
                .filter(last -> !(last.server() instanceof ObservedServer.Standby))
                .isPresent());
  }

  boolean isServerRunning() {
    return lastAnswering
        .filter(report ->
            report.server() instanceof ObservedServer.Primary
                || report.server() instanceof ObservedServer.Standby)
        .isPresent();
  }

  /** Empty while the agent knows nothing recent about its server. */
  Optional<PatroniChecks> findRecentChecks() {
    return latest
        .filter(last ->
            isWithin(MAX_REPORT_AGE, last.at())
                || (isWithin(HANDOVER_GRACE_PERIOD, volumeStalledAt)
                    && last.value().memory().goal().asPrimary().isPresent()))
        .map(last -> buildChecks(last.value()));
  }

  /** When a manager last confirmed this agent's reports, in seconds since 1970; 0 if none has. */
  long managersHeardAtSeconds() {
    return managersHeardAtSeconds;
  }

  boolean passes(URI request) {
    return findRecentChecks()
        .filter(checks -> checks.passes(request) || passedBeforeHandover(checks, request))
        .isPresent();
  }

  /**
   * Whether this standby passed the check shortly before an adoption or a release. At both, a
   * standby connects again, and its lag is then unknown for a moment.
   */
  private boolean passedBeforeHandover(PatroniChecks now, URI request) {
    return isWithin(HANDOVER_GRACE_PERIOD, handoverAt)
        && now.mayServeReads()
        && !now.isStreaming()
        && lastAnswering
            .filter(report -> report.server() instanceof ObservedServer.Standby)
            .isPresent()
        && lastStreaming
            .filter(
                last -> isWithin(HANDOVER_GRACE_PERIOD, last.at()) && last.value().passes(request))
            .isPresent();
  }

  private PatroniChecks buildChecks(AgentReport report) {
    return new PatroniChecks(
        report,
        currentStanding(),
        epoch ->
            report.memory().goal().isObserving()
                ? isOnlyPrimary(report)
                : evidence.isCurrent(epoch, requestCommit));
  }

  private Optional<NodeStanding> currentStanding() {
    return evidence.findRecentNodeStatus(nanoTime.getAsLong());
  }

  /**
   * An observed server gets no test commit. Without managers, their last word holds, unless the
   * standbys show otherwise: an adoption may have ended, and a failover followed, without this
   * agent.
   */
  private boolean isOnlyPrimary(AgentReport report) {
    boolean isPrimary =
        lastAnswering
            .filter(last ->
                last.server() instanceof ObservedServer.Primary
                    && last.facts().incarnation() == report.facts().incarnation())
            .isPresent();
    boolean mayBeReplaced =
        lastHeard.getOtherPrimary()
            || (hadStandbys && report.memory().goal() instanceof Goal.Adopt);
    return isPrimary
        && currentStanding()
            .map(said -> !said.getOtherPrimary())
            .orElse(!mayBeReplaced || hasStandbys());
  }

  private boolean hasStandbys() {
    return lastAnswering
        .filter(last ->
            last.server() instanceof ObservedServer.Primary primary
                && primary.walsenders().stream().anyMatch(w -> w.streaming() && w.isServer()))
        .isPresent();
  }

  private boolean isWithin(Duration time, long since) {
    return nanoTime.getAsLong() - since < time.toNanos();
  }
}
