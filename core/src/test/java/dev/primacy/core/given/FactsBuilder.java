package dev.primacy.core.given;

import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.speed.SpeedMeter;
import dev.primacy.core.speed.Throughput;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Builds what an agent finds on its local server; by default, a healthy detached standby. */
public final class FactsBuilder {

  /** The system identifier of every cluster that a test builds. */
  public static final long SYSTEM_ID = 7_000_001;

  private OptionalLong systemId = OptionalLong.of(SYSTEM_ID);
  private OptionalLong token = OptionalLong.of(0);
  private long incarnation = 1;
  private List<String> failoverSlots = List.of();
  private List<String> refusedServers = List.of();
  private Optional<Duration> watchdog = Optional.empty();
  private Optional<Position> drainedWalEnd = Optional.empty();
  private LocalFacts.CheckpointStage checkpoint = LocalFacts.CheckpointStage.NONE;
  private boolean fsync = true;
  private boolean rebuildAdvancing;
  private boolean limitTooLow;
  private ObservedServer server = StandbyBuilder.aStandby().build();
  private Optional<Trouble> trouble = Optional.empty();
  private final SortedMap<String, Long> limits = new TreeMap<>();

  private Optional<LocalFacts.Shutdown> shutdown = Optional.empty();

  private Optional<ObservedSource> source = Optional.empty();

  private Optional<Lsn> noCommitAfter = Optional.empty();
  private Optional<Timeline> storedTimeline = Optional.empty();
  private HostCondition condition = HostCondition.UNKNOWN;

  private FactsBuilder() {}

  public static FactsBuilder facts() {
    return new FactsBuilder();
  }

  public static FactsBuilder facts(ObservedServer server) {
    return new FactsBuilder().server(server);
  }

  public FactsBuilder server(ObservedServer found) {
    server = found;
    switch (found) {
      case ObservedServer.Absent _ -> {
        systemId = OptionalLong.empty();
        token = OptionalLong.empty();
        incarnation = 0;
      }
      case ObservedServer.Unusable _, ObservedServer.Down _ -> incarnation = 0;
      case ObservedServer.Unresponsive _, ObservedServer.Standby _, ObservedServer.Primary _ -> {}
    }
    return this;
  }

  public FactsBuilder systemId(long id) {
    systemId = OptionalLong.of(id);
    return this;
  }

  public FactsBuilder noCommitAfter(long lsn) {
    noCommitAfter = Optional.of(new Lsn(lsn));
    return this;
  }

  public FactsBuilder storedTimeline(int number) {
    storedTimeline = Optional.of(Texts.timeline(number));
    return this;
  }

  public FactsBuilder token(long brand) {
    token = OptionalLong.of(brand);
    return this;
  }

  public FactsBuilder incarnation(long start) {
    incarnation = start;
    return this;
  }

  public FactsBuilder fsync(boolean on) {
    fsync = on;
    return this;
  }

  public FactsBuilder trouble(String words) {
    return trouble(Trouble.Kind.EFFECT_FAILED, words);
  }

  public FactsBuilder trouble(Trouble.Kind kind, String words) {
    trouble = Optional.of(new Trouble(kind, words));
    return this;
  }

  public FactsBuilder maxConnections(long most) {
    limits.put("max_connections", most);
    return this;
  }

  public FactsBuilder limitTooLow(boolean tooLow) {
    limitTooLow = tooLow;
    return this;
  }

  public FactsBuilder shutdown(boolean underWay, int seconds, String heldUpBy) {
    shutdown = Optional.of(new LocalFacts.Shutdown(underWay, seconds, heldUpBy, false));
    return this;
  }

  public FactsBuilder crashCause(String cause) {
    shutdown = Optional.of(new LocalFacts.Shutdown(false, 0, "", false, cause, false));
    return this;
  }

  public FactsBuilder checkpoint(LocalFacts.CheckpointStage stage) {
    checkpoint = stage;
    return this;
  }

  public FactsBuilder drained(String end) {
    drainedWalEnd = Optional.of(Texts.at(end));
    return this;
  }

  public FactsBuilder rebuildAdvancing() {
    rebuildAdvancing = true;
    return this;
  }

  public FactsBuilder plannedStop() {
    shutdown = Optional.of(new LocalFacts.Shutdown(true, 0, "", true));
    return this;
  }

  public FactsBuilder refusedServers(String... names) {
    refusedServers = List.of(names);
    return this;
  }

  public FactsBuilder failoverSlots(String... names) {
    failoverSlots = List.of(names);
    return this;
  }

  /** The host's watchdog is armed with this timeout. */
  public FactsBuilder watchdog(Optional<Duration> timeout) {
    watchdog = timeout;
    return this;
  }

  public FactsBuilder source(ObservedSource found) {
    source = Optional.of(found);
    return this;
  }

  /**
   * Its disk does little, and a write has taken {@code millis} instead of 1 ms for so many seconds.
   */
  public FactsBuilder volume(long millis, int seconds) {
    SpeedMeter meter = new SpeedMeter(Duration.ofSeconds(10));
    for (int second = -60; second < seconds; second++) {
      MonoTime now = new MonoTime(second * 1_000_000_000L);
      Duration time = Duration.ofMillis(second < 0 ? 1 : millis);
      meter.addWrite("data (/pg)", time, Optional.of(new Throughput(5, 0)), now);
      meter.addCommit(time, now);
      condition = condition.withSpeed(meter.measure(now));
    }
    return this;
  }

  public FactsBuilder condition(HostCondition found) {
    condition = found;
    return this;
  }

  /** The host was inspected. Each defect is written as {@code kind[=subject]}. */
  public FactsBuilder defects(String... found) {
    return condition(
        new HostCondition(
            Stream.of(found)
                .map(text -> (text + "=").split("=", -1))
                .map(parts ->
                    new Defect(
                        Defect.Kind.valueOf(parts[0].toUpperCase(Locale.ROOT)),
                        parts[1],
                        "cure " + parts[1]))
                .toList(),
            List.of(),
            List.of(1),
            false));
  }

  public LocalFacts build() {
    LocalFacts facts =
        new LocalFacts(systemId, token, incarnation, fsync, server, trouble)
            .withCheckpoint(checkpoint)
            .withWatchdog(watchdog)
            .withSource(source)
            .withCondition(condition)
            .withLimits(limits)
            .withLimitTooLow(limitTooLow)
            .withRebuildAdvancing(rebuildAdvancing)
            .withRefusedServers(refusedServers)
            .withFailoverSlots(failoverSlots);
    facts = drainedWalEnd.map(facts::withDrainedWalEnd).orElse(facts);
    facts = noCommitAfter.map(facts::withNoCommitAfter).orElse(facts);
    facts = storedTimeline.map(facts::withStoredTimeline).orElse(facts);
    return shutdown.map(facts::withShutdown).orElse(facts);
  }
}
