package dev.primacy.simulation.scenario;

import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_OTHER_ZONE;

import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Builds the {@link Scenario} of a simulated run. Every value is drawn from the seed, unless a test
 * sets it.
 */
public final class ScenarioDraft {

  private static final long MILLI = 1000;

  /** These have a random generator of their own, so that the canaries keep their scenarios. */
  private static final List<SimulatedFault> DRAWN_APART =
      List.of(
          SimulatedFault.FORCED_FAILOVER,
          SimulatedFault.SHUT_PORT,
          SimulatedFault.LOSE_MANAGERS,
          SimulatedFault.LATE_VOLUME,
          SimulatedFault.POWER_CUT,
          SimulatedFault.CHANGE_SETTING,
          SimulatedFault.STREAM_AS_STANDBY,
          SimulatedFault.REMOVE_NODE,
          SimulatedFault.HANG_SHUTDOWN,
          SimulatedFault.HOST_PROBLEMS);

  private static final List<SimulatedFault> POLICY_CHANGES =
      List.of(
          SimulatedFault.CHANGE_POLICY, SimulatedFault.CHANGE_POLICY, SimulatedFault.CHANGE_LEASE);

  private static final List<SimulatedFault> DESTRUCTIVE =
      List.of(
          SimulatedFault.LOSE_STATE_FILE,
          SimulatedFault.WIPE_DATA,
          SimulatedFault.REPLACE_HOST,
          SimulatedFault.RESTORE_HOST,
          SimulatedFault.RESTORE_DATA);

  private final long seed;
  private long walKept;
  private final SeededRandom random;
  private int nodes;
  private int managers;
  private int zones;
  private final SortedMap<Integer, HostSettings> hosts = new TreeMap<>();
  private boolean otherZone;
  private boolean cascades;
  private boolean archive;
  private boolean pauses;
  private OptionalLong slotLimit = OptionalLong.empty();
  private boolean drill;
  private long batch;
  private int required;
  private AsyncFallbackPolicy degrade;
  private LossPolicy lossPolicy;
  private Optional<LeaseTerms> lease;
  private Policy.Budget budget;
  private long drop;
  private long grace;
  private long caughtUp;
  private long reload;
  private long step;
  private long replay;
  private long promotion;
  private final long retry;
  private long senderTimeout;
  private Safeguards safeguards = Safeguards.ALL;
  private double loss;
  private long heartbeat;
  private long unawareFor;
  private double lateProposals;
  private long commitEvery;
  private long meanFaultInterval;
  private double targetedFaultChance;
  private long longestFault;
  private long savesEvery = 300 * MILLI;
  private List<SimulatedFault> faults;
  private int destructions;
  private int lostHosts;
  private long setUp;
  private long safety;
  private long liveness;
  private boolean fenceCommands;
  private Optional<Duration> isolationLimit;

  private ScenarioDraft(long seed) {
    this.seed = seed;
    random = new SeededRandom(seed * 0x9E3779B97F4A7C15L + 1);
    nodes = 2 + random.below(4);
    managers = random.oneOf(List.of(1, 3, 3));
    required = random.oneOf(List.of(0, 1, 1, 1, 1, 2, 2));
    degrade =
        random.oneOf(
            List.of(
                new AsyncFallbackPolicy.Never(),
                new AsyncFallbackPolicy.BySize(),
                new AsyncFallbackPolicy.After(Duration.ofMillis(random.between(100, 800)))));
    lossPolicy = LossPolicy.ofDataLoss(random.chance(0.5) ? 0 : 2000);
    lease = someLease();
    budget = someBudget();
    drop = random.between(100, 400);
    grace = random.between(300, 800);
    caughtUp = random.between(96, 10_000);
    reload = random.between(100, 2000);
    step = random.between(200, 2000);
    replay = random.between(100, 3000);
    retry = random.between(2000, 20_000);
    senderTimeout = random.between(200, 800) * MILLI;
    loss = random.chance(0.5) ? 0 : 0.02;
    heartbeat = random.between(60, 150) * MILLI;
    unawareFor = random.between(100, 2000) * MILLI;
    lateProposals = random.chance(0.5) ? 0 : 0.3;
    commitEvery = random.between(10, 60) * MILLI;
    meanFaultInterval = random.between(50, 600) * MILLI;
    targetedFaultChance = random.chance(0.5) ? 0 : 0.2;
    longestFault = random.between(200, 3000) * MILLI;
    faults = someFaults();
    destructions = random.oneOf(List.of(1, 1, 2, 2, 3, 6));
    lostHosts = random.oneOf(List.of(1, 1, 1, 2));
    setUp = random.chance(0.1) ? 0 : 10_000 * MILLI;
    safety = random.between(2000, 5000) * MILLI;
    liveness = 60_000 * MILLI;
    isolationLimit = Optional.of(Duration.ofMillis(heartbeat * 4 / MILLI));
    walKept = someWalKept();
  }

  /**
   * Creates a scenario with any combination of features, a few kinds of faults, and enough time to
   * recover afterwards.
   */
  static ScenarioDraft wide(long seed) {
    ScenarioDraft draft = new ScenarioDraft(seed);
    draft.drill = true;
    draft.batch = draft.random.oneOf(List.of(0L, 5L, 15L, 15L, 30L)) * MILLI;
    draft.drawFeatures();
    draft.slotLimit = OptionalLong.of(draft.someSlotLimit());
    // A slow standby could never catch up with a primary that keeps only a few records.
    return draft.walKept == Long.MAX_VALUE
            && new SeededRandom(seed ^ 0x510E527FADE682D1L).chance(0.15)
        ? draft.slowed()
        : draft;
  }

  /** Creates the scenario of each of two sites. Faults are rarer, so that moves end among them. */
  public static ScenarioDraft forTwoSites(long seed) {
    ScenarioDraft draft = new ScenarioDraft(seed);
    draft.nodes = draft.random.oneOf(List.of(1, 2, 2, 3, 3, 3));
    draft.pauses = draft.random.chance(0.15);
    draft.walKept = Long.MAX_VALUE;
    draft.meanFaultInterval *= 3;
    draft.targetedFaultChance /= 2;
    draft.slotLimit = OptionalLong.of(Long.MAX_VALUE);
    draft.batch = 15 * MILLI;
    draft.destructions = 1;
    draft.faults.remove(SimulatedFault.STREAM_AS_STANDBY);
    return draft;
  }

  /** Draws each feature independently of the others. */
  private void drawFeatures() {
    nodes = random.chance(0.05) ? random.oneOf(List.of(1, 6)) : nodes;
    zones = random.oneOf(List.of(0, 0, 2, 3));
    otherZone = zones > 0 && random.chance(0.5);
    cascades = random.chance(0.25);
    archive = random.chance(0.7);
    pauses = random.chance(0.2);
    fenceCommands = random.chance(0.4);
    lossPolicy = someLossPolicy(random);
    double prioritized = random.oneOf(List.of(0.0, 0.6));
    double notAcknowledging = random.oneOf(List.of(0.0, 0.0, 0.3));
    double delayed = random.oneOf(List.of(0.0, 0.0, 0.3));
    for (int i = 1; i <= nodes; i++) {
      host(
          i,
          new HostSettings(
              zone(random.chance(0.7) ? i : random.below(6)),
              random.chance(prioritized)
                  ? random.oneOf(List.of(PromotionPriority.values()))
                  : PromotionPriority.NEUTRAL,
              !random.chance(notAcknowledging),
              random.chance(delayed)));
    }
  }

  public static LossPolicy someLossPolicy(SeededRandom random) {
    long bytes = random.oneOf(List.of(0L, 2000L, 1L << 30));
    return random.oneOf(
        List.of(LossPolicy.AUTO, LossPolicy.ofDataLoss(bytes), LossPolicy.ofLagLastSeen(bytes)));
  }

  private String zone(int number) {
    return zones == 0 ? "" : "z" + number % zones;
  }

  /** Creates a scenario in which everything is slow, and nothing fails. */
  static ScenarioDraft slowWithoutFaults(long seed) {
    ScenarioDraft draft = new ScenarioDraft(seed).slowed().withoutLease();
    draft.faults = List.of();
    draft.loss = 0;
    draft.lateProposals = 0;
    draft.caughtUp = Long.MAX_VALUE;
    draft.walKept = Long.MAX_VALUE;
    draft.isolationLimit = Optional.empty();
    return draft;
  }

  /**
   * Makes every step of the hosts slow, promotions longer than the grace, and replay lag behind.
   */
  private ScenarioDraft slowed() {
    SeededRandom own = new SeededRandom(seed ^ 0x9B05688C2B3E6C1FL);
    step *= own.between(2, 8);
    reload *= own.between(2, 8);
    replay = own.between(10, 100) * MILLI;
    promotion = own.between(10, 2 * grace) * MILLI;
    // As in production, the limit is longer than the second that one slow effect may add.
    isolationLimit = isolationLimit.map(limit -> limit.plusSeconds(1));
    return this;
  }

  /**
   * Creates a small scenario in which much happens in a short time: one manager, three nodes, and
   * only the given faults, in quick succession. It does not wait for the cluster to recover.
   */
  public static ScenarioDraft tight(long seed, SimulatedFault... faults) {
    ScenarioDraft draft = new ScenarioDraft(seed);
    SeededRandom random = draft.random;
    draft.nodes = 3;
    draft.managers = 1;
    draft.required = 1;
    draft.degrade = new AsyncFallbackPolicy.Never();
    draft.drop = random.between(10, 100);
    draft.grace = random.between(50, 200);
    draft.loss = 0;
    draft.heartbeat = random.between(10, 40) * MILLI;
    draft.lateProposals = 0;
    draft.commitEvery = random.between(3, 15) * MILLI;
    draft.meanFaultInterval = random.between(10, 100) * MILLI;
    draft.targetedFaultChance = random.oneOf(List.of(0.0, 0.2, 0.5));
    draft.savesEvery = 0;
    draft.longestFault = random.between(50, 800) * MILLI;
    draft.faults = List.of(faults);
    draft.destructions = 20;
    draft.setUp = 10_000 * MILLI;
    draft.safety = random.between(500, 2000) * MILLI;
    draft.liveness = 0;
    draft.isolationLimit = Optional.empty();
    draft.walKept = Long.MAX_VALUE;
    return draft;
  }

  /**
   * Draws the kinds of faults. It takes only some, because fewer bugs are found when all occur
   * together. It leaves out the combinations that docs/design/rare-faults.md lists.
   */
  private List<SimulatedFault> someFaults() {
    List<SimulatedFault> some = new ArrayList<>();
    double share = random.oneOf(List.of(0.15, 0.3, 0.6));
    SeededRandom apart = new SeededRandom(seed ^ 0x5DEECE66DL);
    for (SimulatedFault fault : SimulatedFault.values()) {
      if (!POLICY_CHANGES.contains(fault)
          && (DRAWN_APART.contains(fault) ? apart : random).chance(share)) {
        some.add(fault);
      }
    }
    // If a host is lost and also the data of another one, the rest can mostly prove nothing.
    if (some.contains(SimulatedFault.LOSE_HOST) && random.chance(0.8)) {
      some.removeAll(DESTRUCTIVE);
    }
    if (some.contains(SimulatedFault.RESTORE_HOST) || some.contains(SimulatedFault.RESTORE_DATA)) {
      some.remove(SimulatedFault.LOSE_MANAGERS);
      some.remove(SimulatedFault.STRAY_ORDER);
    }
    // Only a manager that saw a stranger's acknowledgements, and still runs, can protect them.
    if (managers > 1
        || some.contains(SimulatedFault.CRASH_MANAGER)
        || some.contains(SimulatedFault.LOSE_MANAGERS)) {
      some.remove(SimulatedFault.STREAM_AS_STANDBY);
    }
    if (new SeededRandom(seed ^ 0x428A2F98D728AE22L).chance(0.3)) {
      some.addAll(POLICY_CHANGES);
    }
    return some;
  }

  /** A few scenarios have a small failover budget. There failovers are delayed. */
  private Policy.Budget someBudget() {
    SeededRandom own = new SeededRandom(seed ^ 0x6C62272E07BB0142L);
    return own.chance(0.2)
        ? new Policy.Budget(1 + own.below(3), Duration.ofMillis(own.between(500, 5000)))
        : new Policy.Budget(Integer.MAX_VALUE, Duration.ofDays(1));
  }

  private Optional<LeaseTerms> someLease() {
    SeededRandom own = new SeededRandom(seed ^ 0x2545F4914F6CDD1DL);
    return own.chance(0.5) ? Optional.of(leaseOf(own.between(300, 1500))) : Optional.empty();
  }

  /** The margin covers the drift between clocks, and the agent's last actions. */
  public static LeaseTerms leaseOf(long millis) {
    return new LeaseTerms(Duration.ofMillis(millis), Duration.ofMillis(millis / 10 + 5));
  }

  public ScenarioDraft safeguards(Safeguards some) {
    safeguards = some;
    return this;
  }

  public ScenarioDraft budget(Policy.Budget terms) {
    budget = terms;
    return this;
  }

  public ScenarioDraft nodes(int number) {
    nodes = number;
    return this;
  }

  public ScenarioDraft managers(int number) {
    managers = number;
    return this;
  }

  /** Spreads the nodes over so many zones, and lets commits wait for another one. */
  public ScenarioDraft promisesZones(int number) {
    zones = number;
    otherZone = true;
    required = Math.max(1, required);
    return this;
  }

  public ScenarioDraft host(int number, HostSettings settings) {
    hosts.put(number, settings);
    return this;
  }

  public ScenarioDraft withArchive() {
    archive = true;
    return this;
  }

  /** Lets the servers remove all WAL that no slot keeps. Faults leave time to make the slots. */
  public ScenarioDraft keepsWalOnlyForSlots() {
    walKept = 0;
    meanFaultInterval *= 10;
    safety *= 3;
    targetedFaultChance = 0;
    slotLimit = OptionalLong.of(Long.MAX_VALUE);
    return this;
  }

  public ScenarioDraft required(int number) {
    required = number;
    return this;
  }

  public ScenarioDraft degradesAfterMillis(long millis) {
    degrade = new AsyncFallbackPolicy.After(Duration.ofMillis(millis));
    return this;
  }

  public ScenarioDraft maxDataLoss(long bytes) {
    lossPolicy = LossPolicy.ofDataLoss(bytes);
    return this;
  }

  public ScenarioDraft maxLagLastSeen(long bytes) {
    lossPolicy = LossPolicy.ofLagLastSeen(bytes);
    return this;
  }

  public ScenarioDraft leaseMillis(long millis) {
    lease = Optional.of(leaseOf(millis));
    return this;
  }

  /** Rarer reports make a long run cheaper. The time limits grow with them. */
  public ScenarioDraft reportsEveryMillis(long millis) {
    heartbeat = millis * MILLI;
    grace = 5 * millis;
    return this;
  }

  public ScenarioDraft withFenceCommands() {
    fenceCommands = true;
    maxDataLoss(1 << 30); // all that a primary writes while such a command runs
    return this;
  }

  public ScenarioDraft withoutLease() {
    lease = Optional.empty();
    return this;
  }

  public ScenarioDraft replaysInMillis(long millis) {
    replay = millis * MILLI;
    return this;
  }

  public ScenarioDraft reloadsInMillis(long millis) {
    reload = millis * MILLI;
    return this;
  }

  public ScenarioDraft actsInMillis(long millis) {
    step = millis * MILLI;
    return this;
  }

  public ScenarioDraft targetedFaults(double share) {
    targetedFaultChance = share;
    return this;
  }

  public ScenarioDraft faultsLastMillis(long most) {
    longestFault = most * MILLI;
    return this;
  }

  public ScenarioDraft commitsEveryMillis(long millis) {
    commitEvery = millis * MILLI;
    return this;
  }

  public ScenarioDraft senderTimeoutMillis(long millis) {
    senderTimeout = millis * MILLI;
    return this;
  }

  public ScenarioDraft lateProposals(double share) {
    lateProposals = share;
    return this;
  }

  public ScenarioDraft unawareForMillis(long millis) {
    unawareFor = millis * MILLI;
    return this;
  }

  /** Lets a manager forget with each restart how far the nodes had come. */
  public ScenarioDraft forgetfulManagers() {
    savesEvery = Long.MAX_VALUE;
    return this;
  }

  ScenarioDraft setUpMillis(long millis) {
    setUp = millis * MILLI;
    return this;
  }

  ScenarioDraft livenessMillis(long millis) {
    liveness = millis * MILLI;
    return this;
  }

  public Scenario build() {
    Times times =
        new Times(
            Duration.ofMillis(Math.max(60, heartbeat * 4 / MILLI)),
            Duration.ofMillis(grace),
            Duration.ofMillis(drop),
            Duration.ofSeconds(2),
            caughtUp);
    return new Scenario(
        seed,
        IntStream.rangeClosed(1, nodes)
            .mapToObj(i -> hosts.getOrDefault(i, HostSettings.inZone(zone(i))))
            .toList(),
        managers,
        new Policy(
            Math.min(nodes - 1, required),
            degrade,
            lossPolicy,
            times,
            lease,
            budget,
            isolationLimit,
            KeyValues.DEFAULTS.with(
                SYNCHRONOUS_OTHER_ZONE, otherZone && required > 0 && nodes > 1)),
        pace(),
        safeguards,
        random.between(100, 1000),
        loss,
        random.between(100, 2000),
        Math.max(5000, heartbeat / 3),
        batch,
        heartbeat,
        random.between(200_000, 1_500_000),
        random.between(50_000, 300_000),
        unawareFor,
        lateProposals,
        commitEvery,
        meanFaultInterval,
        targetedFaultChance,
        longestFault,
        savesEvery,
        faults,
        destructions,
        mayLose(),
        setUp,
        safety,
        liveness,
        fenceCommands,
        cascades,
        archive,
        pauses,
        slotLimit,
        drill);
  }

  /** Limits the number of lost hosts, so that the policy still allows the rest to write. */
  private int mayLose() {
    boolean mayDegrade = degrade.computeDelayFor(nodes - 1).isPresent();
    int spare = nodes - 1 - (mayDegrade ? 0 : Math.min(nodes - 1, required));
    return Math.min(lostHosts, spare);
  }

  private SimulatedDurations pace() {
    return new SimulatedDurations(
        step,
        random.between(50, 500),
        reload,
        replay,
        someStart(random.between(1000, 30_000)),
        promotion,
        retry,
        random.between(50_000, 200_000),
        senderTimeout,
        SimulatedWalRecord.BYTES * random.between(1, 64),
        60,
        walKept);
  }

  /**
   * In some runs, recovery takes longer than the managers wait for an effect. A few recoveries take
   * eight times as long as the others. Even these end before the run does.
   */
  private long someStart(long usual) {
    SeededRandom own = new SeededRandom(seed ^ 0x1F83D9ABFB41BD6BL);
    return walKept == Long.MAX_VALUE && own.chance(0.15) ? own.between(100_000, 600_000) : usual;
  }

  private long someSlotLimit() {
    SeededRandom own = new SeededRandom(seed ^ 0x71374491B5C0FBCFL);
    return walKept == Long.MAX_VALUE || own.chance(0.5)
        ? Long.MAX_VALUE
        : SimulatedWalRecord.BYTES * own.between(100, 1000);
  }

  /** In some runs, a standby that was away for a while finds that its WAL was removed. */
  private long someWalKept() {
    SeededRandom own = new SeededRandom(seed ^ 0x3C6EF372FE94F82BL);
    return own.chance(0.2) ? SimulatedWalRecord.BYTES * own.between(3, 40) : Long.MAX_VALUE;
  }
}
