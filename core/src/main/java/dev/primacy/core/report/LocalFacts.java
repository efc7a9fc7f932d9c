package dev.primacy.core.report;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The facts that the agent has read from its server and data directory at one moment. Decisions
 * read them. What is only shown to operators belongs in the API's {@code ServerDetails}.
 *
 * @param systemId PostgreSQL's system identifier; empty where there is no data
 * @param token the number last written into the data directory; empty where there is none
 * @param incarnation a number that differs with each start of the server; 0 while it does not run
 * @param fsync whether the server runs with {@code fsync = on}; without it, the node never counts
 *     as a synchronous standby
 * @param trouble the problem that the agent has with its server, if there is one
 * @param failoverSlots the logical failover slots that are usable if this server is or becomes
 *     primary, and a standby's usable copies of other tools' physical slots
 * @param refusedServers the nodes from which this one cannot stream, because it cannot verify their
 *     certificates
 * @param watchdog the timeout of the host's watchdog, while it is armed and the agent means to keep
 *     it so
 * @param source empty until the agent has asked all hosts that {@code source.hosts} names now, and
 *     again after it has stalled
 */
public record LocalFacts(
    OptionalLong systemId,
    OptionalLong token,
    long incarnation,
    boolean fsync,
    ObservedServer server,
    Optional<Trouble> trouble,
    Limits limits,
    RebuildStatus rebuild,
    StopProgress stop,
    WalFindings wal,
    List<String> failoverSlots,
    List<String> refusedServers,
    Optional<Duration> watchdog,
    Optional<ObservedSource> source,
    HostCondition condition) {

  /**
   * The settings that must not be lower on a standby than on its primary, such as {@code
   * max_connections}.
   *
   * @param values by name; empty while the server does not run
   * @param tooLow whether this standby has paused its replay until a restart, because one value is
   *     lower than its WAL requires
   */
  public record Limits(SortedMap<String, Long> values, boolean tooLow) {
    static final Limits UNKNOWN = new Limits(Collections.emptySortedMap(), false);

    public Limits {
      values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }
  }

  /**
   * How a rewind or a clone is going. The managers are told only {@code advancing}.
   *
   * @param rewindPending whether a rewind has failed or was interrupted, and can be tried again
   * @param failed whether the data that a rebuild has just made cannot start, and another attempt
   *     is left
   * @param advancing whether a rewind, a clone or the replay after it has made progress within the
   *     last 30 minutes
   */
  public record RebuildStatus(boolean rewindPending, boolean failed, boolean advancing) {
    static final RebuildStatus NONE = new RebuildStatus(false, false, false);
  }

  /**
   * How far the server has come with stopping.
   *
   * @param shutdown present from the beginning of a shutdown until the next start
   * @param drainedWalEnd present from the end of a drain until the server answers again, as a
   *     standby: it can commit no more, and its WAL has no commit after this position. Its
   *     processes may still be exiting
   */
  public record StopProgress(
      Optional<Shutdown> shutdown, CheckpointStage checkpoint, Optional<Position> drainedWalEnd) {
    static final StopProgress NONE =
        new StopProgress(Optional.empty(), CheckpointStage.NONE, Optional.empty());
  }

  /**
   * What the agent has found in WAL files and history files, which the server does not tell.
   *
   * @param storedTimeline the newest timeline in the data directory; the agent reads it only while
   *     it leaves its server alone
   * @param archivedTimeline the highest timeline number above its own that the agent has found in
   *     the WAL archive; 0 for none
   * @param noCommitAfter a standby's WAL from there to its end holds no commit; only read where
   *     that WAL may have diverged
   */
  public record WalFindings(
      Optional<Timeline> storedTimeline, int archivedTimeline, Optional<Lsn> noCommitAfter) {
    static final WalFindings NONE = new WalFindings(Optional.empty(), 0, Optional.empty());
  }

  /** How far a primary has come with writing its changed pages for a clean stop. */
  public enum CheckpointStage {
    NONE,
    /** A long checkpoint for a switchover makes progress, while clients go on. */
    WRITING,
    /** The shutdown checkpoint is written, so even an immediate stop leaves clean data. */
    WRITTEN
  }

  /**
   * A shutdown of the server, also one begun by hand. The agent ends one that makes no progress.
   *
   * @param underWay false once the server has ended, or the agent has failed to end it
   * @param seconds how long it has taken
   * @param heldUpBy the processes that held it up, in words; empty if none did
   * @param planned whether an operator restarts this standby through Primacy, or shuts its host
   *     down
   * @param crashCause why the server has crashed, in words; empty if that is unknown. It is only
   *     recorded with a failover
   * @param byLease whether the agent has stopped the server because its lease had expired
   */
  public record Shutdown(
      boolean underWay,
      int seconds,
      String heldUpBy,
      boolean planned,
      String crashCause,
      boolean byLease) {
    public Shutdown(boolean underWay, int seconds, String heldUpBy, boolean planned) {
      this(underWay, seconds, heldUpBy, planned, "", false);
    }
  }

  public LocalFacts {

    failoverSlots = List.copyOf(failoverSlots);
    refusedServers = List.copyOf(refusedServers);
  }

  /** Facts without limits, a pending rewind or a shutdown. */
  public LocalFacts(
      OptionalLong systemId,
      OptionalLong token,
      long incarnation,
      boolean fsync,
      ObservedServer server,
      Optional<Trouble> trouble) {
    this(
        systemId,
        token,
        incarnation,
        fsync,
        server,
        trouble,
        Limits.UNKNOWN,
        RebuildStatus.NONE,
        StopProgress.NONE,
        WalFindings.NONE,
        List.of(),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        HostCondition.UNKNOWN);
  }

  public LocalFacts withServer(ObservedServer found) {
    return copyWith(copy -> copy.server = found);
  }

  public LocalFacts withShutdown(Shutdown begun) {
    return copyWith(copy ->
        copy.stop = new StopProgress(Optional.of(begun), stop.checkpoint(), stop.drainedWalEnd()));
  }

  public LocalFacts withStoredTimeline(Timeline newest) {
    return copyWith(copy ->
        copy.wal =
            new WalFindings(Optional.of(newest), wal.archivedTimeline(), wal.noCommitAfter()));
  }

  public LocalFacts withAddedFailoverSlots(List<String> more) {
    return withFailoverSlots(Stream.concat(failoverSlots.stream(), more.stream()).toList());
  }

  public LocalFacts withFailoverSlots(List<String> usable) {
    return copyWith(copy -> copy.failoverSlots = usable);
  }

  public LocalFacts withRefusedServers(List<String> nodes) {
    return copyWith(copy -> copy.refusedServers = nodes);
  }

  /** Returns these facts for a standby whose WAL has no commit after this position. */
  public LocalFacts withNoCommitAfter(Lsn position) {
    return copyWith(copy ->
        copy.wal =
            new WalFindings(wal.storedTimeline(), wal.archivedTimeline(), Optional.of(position)));
  }

  public LocalFacts withArchivedTimeline(int number) {
    return copyWith(
        copy -> copy.wal = new WalFindings(wal.storedTimeline(), number, wal.noCommitAfter()));
  }

  public LocalFacts withWatchdog(Optional<Duration> timeout) {
    return copyWith(copy -> copy.watchdog = timeout);
  }

  public LocalFacts withSource(Optional<ObservedSource> found) {
    return copyWith(copy -> copy.source = found);
  }

  public LocalFacts withCondition(HostCondition found) {
    return copyWith(copy -> copy.condition = found);
  }

  public LocalFacts withCheckpoint(CheckpointStage stage) {
    return copyWith(
        copy -> copy.stop = new StopProgress(stop.shutdown(), stage, stop.drainedWalEnd()));
  }

  public LocalFacts withDrainedWalEnd(Position end) {
    return copyWith(
        copy -> copy.stop = new StopProgress(stop.shutdown(), stop.checkpoint(), Optional.of(end)));
  }

  public LocalFacts withTrouble(Trouble found) {
    return copyWith(copy -> copy.trouble = Optional.of(found));
  }

  public LocalFacts withTrouble(Trouble.Kind kind, String message) {
    return withTrouble(new Trouble(kind, message));
  }

  public LocalFacts withLimits(SortedMap<String, Long> found) {
    return copyWith(copy -> copy.limits = new Limits(found, limits.tooLow()));
  }

  public LocalFacts withLimitTooLow(boolean tooLow) {
    return copyWith(copy -> copy.limits = new Limits(limits.values(), tooLow));
  }

  public LocalFacts withRewindPending(boolean pending) {
    return copyWith(
        copy -> copy.rebuild = new RebuildStatus(pending, rebuild.failed(), rebuild.advancing()));
  }

  public LocalFacts withRebuildFailed(boolean failed) {
    return copyWith(copy ->
        copy.rebuild = new RebuildStatus(rebuild.rewindPending(), failed, rebuild.advancing()));
  }

  public LocalFacts withRebuildAdvancing(boolean advancing) {
    return copyWith(copy ->
        copy.rebuild = new RebuildStatus(rebuild.rewindPending(), rebuild.failed(), advancing));
  }

  private LocalFacts copyWith(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return new LocalFacts(
        systemId,
        token,
        incarnation,
        fsync,
        copy.server,
        copy.trouble,
        copy.limits,
        copy.rebuild,
        copy.stop,
        copy.wal,
        copy.failoverSlots,
        copy.refusedServers,
        copy.watchdog,
        copy.source,
        copy.condition);
  }

  /** The components that a copy may change. */
  private final class Copy {
    ObservedServer server = server();
    Optional<Trouble> trouble = trouble();
    Limits limits = limits();
    RebuildStatus rebuild = rebuild();
    StopProgress stop = stop();
    WalFindings wal = wal();
    List<String> failoverSlots = failoverSlots();
    List<String> refusedServers = refusedServers();
    Optional<Duration> watchdog = watchdog();
    Optional<ObservedSource> source = source();
    HostCondition condition = condition();
  }

  public LocalFacts withPlannedStop() {
    return withShutdown(
        new Shutdown(
            isStopping(), stop.shutdown().map(Shutdown::seconds).orElse(0), stopHeldUpBy(), true));
  }

  public LocalFacts withCrashCause(String cause) {
    return withShutdown(
        new Shutdown(
            isStopping(),
            stop.shutdown().map(Shutdown::seconds).orElse(0),
            stopHeldUpBy(),
            isStopPlanned(),
            cause,
            isStoppedByLease()));
  }

  /** These facts, of a server that its agent has stopped because the lease had expired. */
  public LocalFacts withStopByLease() {
    return withShutdown(
        new Shutdown(
            isStopping(),
            stop.shutdown().map(Shutdown::seconds).orElse(0),
            stopHeldUpBy(),
            isStopPlanned(),
            "",
            true));
  }

  /** See {@link Shutdown#byLease}. */
  public boolean isStoppedByLease() {
    return stop.shutdown().filter(Shutdown::byLease).isPresent();
  }

  /**
   * Whether the server is a primary, and the agent sees the primary of a site that has replaced
   * this site.
   */
  public boolean isPrimaryOfReplacedSite() {
    return server instanceof ObservedServer.Primary own
        && source.stream()
            .flatMap(site -> site.servers().stream())
            .anyMatch(other ->
                other.isOrderedPrimary()
                    && !other.isBesidePrimary()
                    && other.isSuccessorOf(systemId, own.lineage().findLastSitePromotion()));
  }

  /** See {@link Trouble.Kind#blocksProgress}. */
  public boolean isBlockedByTrouble() {
    return trouble.filter(found -> found.kind().blocksProgress()).isPresent();
  }

  public Optional<String> describeTrouble() {
    return trouble.map(Trouble::message);
  }

  public boolean isStopPlanned() {
    return stop.shutdown().filter(Shutdown::planned).isPresent();
  }

  public boolean isStopping() {
    return stop.shutdown().filter(Shutdown::underWay).isPresent();
  }

  public String stopHeldUpBy() {
    return stop.shutdown().map(Shutdown::heldUpBy).orElse("");
  }

  /** These facts without the values that change only because time passes. */
  LocalFacts withoutTimes() {
    return server instanceof ObservedServer.Standby s ? withServer(s.withoutTimes()) : this;
  }
}
