package dev.primacy.simulation.cluster;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.WatchdogAction;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.Trouble;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.scenario.SimulatedFault;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * Adds the facts that a real agent finds beside its server's role and WAL, such as defects, logical
 * slots and limits. Only runs with {@link SimulatedFault#HOST_PROBLEMS} have them.
 *
 * <p>A problem changes only what the agent reports. The server goes on working, which is the worst
 * case for safety.
 */
public final class SimulatedHostProblems {

  /** What can be wrong with a host. */
  public enum Problem {
    DISK_LOW,
    MISSING_EXTENSION,
    /** The server lacks TLS, a client rule and a logical slot that the others have. */
    INCOMPLETE_SETUP,
    SLOW_INSPECTION,
    UNLOGGED_TABLES,
    FSYNC_OFF,
    /** A standby has a lower {@code max_connections} than its WAL requires, until it restarts. */
    LIMIT_TOO_LOW,
    /** An operator has announced the restart of a standby. */
    PLANNED_STOP,
    /** A standby accepts no connections. */
    CLOSED_STANDBY,
    /** The agent cannot read the directory of a server that is down. */
    UNREADABLE_DATA,
    /** Rebuilt data cannot start. */
    BROKEN_REBUILD,
    HUNG_COMMIT,
    SLOW_CHECKPOINT,
    /** The host cannot verify the certificates of other nodes, also those of another site. */
    UNKNOWN_CERTIFICATES,
    /** The other site's primary has {@code *} in its {@code synchronous_standby_names}. */
    SOURCE_COUNTS_ANY_STANDBY,
    SILENT_ARCHIVE
  }

  private static final Duration WATCHDOG_TIMEOUT = Duration.ofSeconds(1);

  private final World world;
  private final SimulatedHost host;
  private final Set<Problem> problems = EnumSet.noneOf(Problem.class);
  private long sinceMicros;
  private boolean isWatchdogArmed;

  SimulatedHostProblems(World world, SimulatedHost host) {
    this.world = world;
    this.host = host;
  }

  /** Replaces the host's problems. */
  public void set(List<Problem> next) {
    problems.clear();
    problems.addAll(next);
    sinceMicros = world.clock().micros();
    host.setFsync(!has(Problem.FSYNC_OFF));
    host.setLimitTooLow(has(Problem.LIMIT_TOO_LOW));
  }

  /** Takes the effect that the agent is performing, if there is one. */
  LocalFacts addTo(LocalFacts observed, AgentMemory memory, Optional<LocalEffect> effect) {
    if (!world.scenario().faults().contains(SimulatedFault.HOST_PROBLEMS)) {
      return observed;
    }
    LocalFacts facts =
        observed
            .withServer(distort(observed.server()))
            .withCondition(buildCondition())
            .withWatchdog(armOrDisarmWatchdog(memory, observed.server()))
            .withRefusedServers(listRefusedServers())
            .withSource(observed.source().map(this::distort));
    facts = addSettings(addRebuild(addStop(facts, memory.goal()), memory.goal(), effect));
    facts = addTrouble(facts, observed.server());
    return memory.isPassive() && facts.systemId().isPresent()
        ? facts.withStoredTimeline(host.wal().orElseThrow().timeline())
        : facts;
  }

  /** A real agent reports a trouble together with each of these two facts. */
  private static LocalFacts addTrouble(LocalFacts facts, ObservedServer actual) {
    if (facts.rebuild().failed()) {
      return facts.withTrouble(Trouble.Kind.REBUILD_FAILED, "cannot start");
    }
    boolean isClosed =
        actual instanceof ObservedServer.Standby
            && facts.server() instanceof ObservedServer.Unresponsive;
    return isClosed ? facts.withTrouble(Trouble.Kind.STANDBY_NOT_OPEN, "not open yet") : facts;
  }

  private ObservedServer distort(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Down down when has(Problem.UNREADABLE_DATA) && !down.attached() ->
          new ObservedServer.Unusable("permission denied");
      case ObservedServer.Standby standby
          when has(Problem.CLOSED_STANDBY) && standby.upstream().isPresent() ->
          new ObservedServer.Unresponsive("not open yet", standby.upstream());
      case ObservedServer.Primary p when has(Problem.HUNG_COMMIT) ->
          new ObservedServer.Primary(
              p.lineage(),
              p.flushed(),
              p.standbyNames(),
              p.loaded(),
              p.marker(),
              p.walsenders(),
              (world.clock().micros() - sinceMicros) / 1000,
              p.checkpointed(),
              p.oldestWal(),
              p.delayed());
      default -> server;
    };
  }

  private ObservedSource distort(ObservedSource source) {
    if (has(Problem.UNKNOWN_CERTIFICATES)) {
      List<ObservedSource.Refusal> refusals =
          source.servers().stream()
              .map(s -> new ObservedSource.Refusal(s.address(), "unknown certificate"))
              .toList();
      return new ObservedSource(List.of(), refusals);
    }
    boolean countsAny = has(Problem.SOURCE_COUNTS_ANY_STANDBY);
    return new ObservedSource(
        source.servers().stream()
            .map(s ->
                new ObservedSource.Server(
                    s.address(),
                    s.primary(),
                    s.systemId(),
                    s.lineage(),
                    s.end(),
                    s.primary() && countsAny))
            .toList(),
        source.refusals(),
        listStoppingSources(),
        source.servers().isEmpty() && has(Problem.SILENT_ARCHIVE)
            ? ObservedSource.Archive.NO_ANSWER
            : source.archive());
  }

  private List<String> listStoppingSources() {
    return world.otherSite().stream()
        .flatMap(site -> site.hosts().stream())
        .filter(SimulatedHost::isStopping)
        .map(other -> Network.address(other.id().name()))
        .toList();
  }

  private HostCondition buildCondition() {
    boolean isComplete = !has(Problem.INCOMPLETE_SETUP);
    return new HostCondition(
        problems.stream().flatMap(problem -> findDefect(problem).stream()).toList(),
        isComplete ? List.of("TLS") : List.of(),
        isComplete ? List.of(1, 2) : List.of(1),
        has(Problem.SLOW_INSPECTION),
        HostCondition.UNKNOWN.speed(),
        has(Problem.UNLOGGED_TABLES) ? List.of("unlogged tables") : List.of(),
        HostCondition.UNKNOWN.clientProbe(),
        List.of());
  }

  private static Optional<Defect> findDefect(Problem problem) {
    return switch (problem) {
      case DISK_LOW -> Optional.of(Defect.of(Defect.Kind.DISK_LOW));
      case MISSING_EXTENSION ->
          Optional.of(new Defect(Defect.Kind.MISSING_SOFTWARE, "postgis", ""));
      default -> Optional.empty();
    };
  }

  /** The watchdog never resets its host, so no simulated policy may rely on it. */
  private Optional<Duration> armOrDisarmWatchdog(AgentMemory memory, ObservedServer server) {
    isWatchdogArmed =
        switch (WatchdogAction.of(memory, server)) {
          case ARM -> true;
          case KEEP -> isWatchdogArmed;
          case DISARM -> false;
        };
    return isWatchdogArmed ? Optional.of(WATCHDOG_TIMEOUT) : Optional.empty();
  }

  private List<String> listRefusedServers() {
    return has(Problem.UNKNOWN_CERTIFICATES)
        ? world.agents().keySet().stream()
            .filter(n -> !n.equals(host.id()))
            .map(NodeId::name)
            .toList()
        : List.of();
  }

  private LocalFacts addStop(LocalFacts facts, Goal goal) {
    if (has(Problem.PLANNED_STOP) && goal.followsUpstream()) {
      return facts.withPlannedStop();
    }
    return has(Problem.SLOW_CHECKPOINT) && goal instanceof Goal.PrepareSwitchover
        ? facts.withCheckpoint(LocalFacts.CheckpointStage.WRITING)
        : facts;
  }

  private LocalFacts addRebuild(LocalFacts facts, Goal goal, Optional<LocalEffect> effect) {
    boolean clones = effect.filter(LocalEffect.Clone.class::isInstance).isPresent();
    boolean rewinds = effect.filter(LocalEffect.Rewind.class::isInstance).isPresent();
    boolean hasFailed =
        has(Problem.BROKEN_REBUILD)
            && facts.server() instanceof ObservedServer.Down
            && goal instanceof Goal.Rebuild rebuild
            && facts.token().equals(OptionalLong.of(rebuild.order()));
    return facts.withRebuildAdvancing(clones || rewinds).withRebuildFailed(hasFailed);
  }

  private LocalFacts addSettings(LocalFacts facts) {
    if (facts.server().findWalEnd().isEmpty()) {
      return facts;
    }
    return facts
        .withLimits(new TreeMap<>(Map.of("max_connections", facts.limits().tooLow() ? 50L : 100L)))
        .withFailoverSlots(has(Problem.INCOMPLETE_SETUP) ? List.of() : List.of("cdc"));
  }

  private boolean has(Problem problem) {
    return problems.contains(problem);
  }
}
