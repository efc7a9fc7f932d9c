package dev.primacy.benchmarks.load;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.benchmarks.fixtures.UpdateJob;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.LoopDisk;
import dev.primacy.harness.NetworkFault;
import dev.primacy.operatorclient.ConnectionString;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** What happens to a cluster while its clients offer requests at a fixed rate. */
public enum LoadScenario {
  VACUUM_FULL(Kind.HARMLESS, "VACUUM FULL rewrites a table"),
  BACKUP(Kind.HARMLESS, "A backup reads all data"),
  CHECKPOINT(Kind.HARMLESS, "Bulk updates and checkpoints take turns"),
  HEAVY_READS(Kind.HARMLESS, "Readers use up the primary's disk"),
  BUSY_CORES(Kind.HARMLESS, "All cores are busy"),
  SLOW_STANDBY(Kind.HARMLESS, "A standby's disk becomes slow"),
  ALL_DISKS_SLOW(Kind.HARMLESS, "All disks become slow"),
  /** A switchover to a standby that was just rebooted. No further move may follow. */
  COLD_CACHE(Kind.MOVE, "A switchover to a rebooted host"),
  HUNG_VOLUME(Kind.FAULT, "The primary's disk hangs"),
  SLOW_DISK(Kind.FAULT, "The primary's disk becomes very slow"),
  PACKET_LOSS(Kind.FAULT, "The primary's link drops 20% of packets"),
  FORGOTTEN_CONNECTIONS(Kind.FAULT, "A firewall forgets all connections"),
  LOST_LARGE_PACKETS(Kind.FAULT, "The primary's link drops large packets"),
  /** The host continues by itself, so a failover may cost more than it saves. */
  STALL(Kind.STALL, "The primary's host stalls for 4 s"),
  SWITCHOVER(Kind.MOVE, "A planned switchover"),
  POWER_LOST(Kind.MOVE, "The primary's host loses power"),
  BUSY_SWITCHOVER(Kind.MOVE, "A switchover among many small updates"),
  BATCH_SWITCHOVER(Kind.MOVE, "A switchover during a batch job"),
  /** The job goes on during the rebuild of the old primary, which has diverged. */
  BUSY_POWER_LOST(Kind.MOVE, "A power loss among many small updates"),
  /** One standby has received, but not replayed, an update of two fifths of all rows. */
  REPLAY_BACKLOG(Kind.MOVE, "A power loss while a standby is behind");

  static final int SLOW_IOPS = 5;
  static final int STALL_SECONDS = 4;

  /** Says when a scenario ends, and whether it may move the primary. */
  enum Kind {
    /** It lasts for a fixed time, and a move would not help. */
    HARMLESS,
    /** It would never end, and is repaired after a fixed time. */
    FAULT,
    /** It ends by itself, and its length is part of the scenario. */
    STALL,
    /** It ends with the first commit on a new primary. */
    MOVE
  }

  final Kind kind;
  final String title;

  LoadScenario(Kind kind, String title) {
    this.kind = kind;
    this.title = title;
  }

  /** Returns for how many seconds lost requests count. It is the same for every tool. */
  int computeWindow(LoadProfile profile) {
    return profile
        .windowSeconds()
        .orElse(
            switch (kind) {
              case HARMLESS -> profile.harmlessSeconds() + 10;
              case FAULT -> profile.faultSeconds() + 20;
              case STALL -> 30;
              case MOVE -> this == SWITCHOVER ? 30 : needsLongWindow(profile) ? 60 : 45;
            });
  }

  /** With its default timeouts, Patroni may need over 40 s to replace a lost host. */
  private boolean needsLongWindow(LoadProfile profile) {
    return this == BATCH_SWITCHOVER
        || (profile.timeouts() == Timeouts.DEFAULT
            && List.of(POWER_LOST, BUSY_POWER_LOST, REPLAY_BACKLOG).contains(this));
  }

  /**
   * Returns the order of one trial. Every other trial runs backwards, so that no scenario always
   * meets the oldest cluster. Bulk updates come last, because they leave work for autovacuum.
   */
  public static List<LoadScenario> orderForTrial(List<LoadScenario> scenarios, int trial) {
    List<LoadScenario> order = trial % 2 == 1 ? scenarios : scenarios.reversed();
    return Stream.concat(order.stream().filter(each -> !each.hasBulkUpdates()), order.stream())
        .distinct()
        .toList();
  }

  private boolean hasBulkUpdates() {
    return List.of(BUSY_SWITCHOVER, BATCH_SWITCHOVER, BUSY_POWER_LOST, REPLAY_BACKLOG)
        .contains(this);
  }

  /** Whether a tool can prewarm the new primary beforehand. */
  boolean isPlannedMove() {
    return List.of(COLD_CACHE, SWITCHOVER, BUSY_SWITCHOVER, BATCH_SWITCHOVER).contains(this);
  }

  /** Starts the load that runs before the scenario begins, beside the measured clients. */
  Optional<UpdateJob> startJob(ConnectionString login, LoadProfile profile) {
    return switch (this) {
      case BUSY_SWITCHOVER ->
          Optional.of(UpdateJob.start(login, profile.countAccounts(), 12, 1, 6 * profile.scale()));
      case BUSY_POWER_LOST ->
          Optional.of(UpdateJob.start(login, profile.countAccounts(), 12, 1, 600));
      case BATCH_SWITCHOVER ->
          Optional.of(UpdateJob.start(login, profile.countAccounts(), 4, 50 * profile.scale(), 10));
      default -> Optional.empty();
    };
  }

  /**
   * @param hosts the primary first
   * @param onFailure gets the message of a program that should have made load
   */
  Repair begin(List<BenchHost> hosts, LoadProfile profile, Consumer<String> onFailure) {
    BenchHost primary = hosts.getFirst();
    PooledCluster cluster = primary.cluster();
    return switch (this) {
      // A table of its own, or the clients would wait for the lock and never for the disk.
      // Without the checkpoint, the next round would delete the small copy before it is on disk.
      case VACUUM_FULL ->
          primary.repeat(
              1,
              formatPsql(
                  "create table if not exists old_accounts as select aid, filler::char(1000) from pgbench_accounts limit "
                      + profile.countAccounts() / 40,
                  "vacuum full old_accounts",
                  "checkpoint"),
              onFailure);
      // A large database is not in the kernel's cache.
      case BACKUP ->
          primary.repeat(
              1,
              "find base -size +2M -exec dd if={} iflag=nocache count=0 status=none ';'; pg_basebackup -c fast -X none -F tar -D - --no-manifest >/dev/null",
              onFailure);
      // A page has 61 accounts, so this changes every fourth page.
      case CHECKPOINT ->
          primary.repeat(
              1,
              formatPsql(
                  "update pgbench_accounts set abalance = 0 where aid = any(array(select generate_series(2 * (random() * 122)::int, %d, 244)))"
                      .formatted(profile.countAccounts()),
                  "checkpoint"),
              onFailure);
      case HEAVY_READS ->
          primary.repeat(
              16,
              "dd of=/dev/null iflag=direct bs=8k status=none if="
                  + primary.execute("select pg_relation_filepath('pgbench_accounts')"),
              onFailure);
      case BUSY_CORES ->
          primary.repeat(
              4 * Runtime.getRuntime().availableProcessors(),
              "while kill -0 $PPID; do :; done",
              onFailure);
      case SLOW_STANDBY -> hosts.getLast().slowDown();
      case ALL_DISKS_SLOW -> Repair.ofAll(hosts.stream().map(BenchHost::slowDown).toList());
      case COLD_CACHE, SWITCHOVER, BUSY_SWITCHOVER, BATCH_SWITCHOVER -> cluster.switchOver();
      case HUNG_VOLUME -> cluster.disks().hang(primary.node())::close;
      case SLOW_DISK -> primary.slowDown();
      case PACKET_LOSS -> cluster.networks().losePackets(primary.number(), 20)::close;
      case FORGOTTEN_CONNECTIONS ->
          NetworkFault.ALL_CONNECTIONS_FORGOTTEN.inject(cluster.networks(), primary.number())
              ::close;
      case LOST_LARGE_PACKETS ->
          NetworkFault.LOST_LARGE_PACKETS.inject(cluster.networks(), primary.number())::close;
      case STALL -> primary.stall();
      case REPLAY_BACKLOG -> {
        hosts.getLast().execute("select pg_wal_replay_resume()");
        yield cluster.cutPower(primary.number());
      }
      case BUSY_POWER_LOST -> {
        primary.writeUnsentWal();
        yield cluster.cutPower(primary.number());
      }
      case POWER_LOST -> cluster.cutPower(primary.number());
    };
  }

  private static String formatPsql(String... statements) {
    return "psql -Xq -v ON_ERROR_STOP=1 -c \"" + String.join("\" -c \"", statements) + "\"";
  }

  /**
   * Whether the kernel's counters show the load. A harmless case without it would prove nothing.
   */
  boolean isShownBy(MachineUse use, LoadProfile profile) {
    long much = profile.estimateDataBytes() / 4;
    return switch (this) {
      case VACUUM_FULL, CHECKPOINT -> use.data().getFirst().bytesWritten() > much / 2;
      case BACKUP -> use.data().getFirst().bytesRead() > much;
      case HEAVY_READS -> use.data().getFirst().reads() > 0.8 * LoopDisk.USUAL_IOPS * use.seconds();
      case BUSY_CORES -> use.computeBusyPercent() >= 95;
      case SLOW_STANDBY -> isSlow(use.wal().getLast(), use);
      case ALL_DISKS_SLOW -> use.wal().stream().allMatch(volume -> isSlow(volume, use));
      case COLD_CACHE -> use.data().stream().skip(1).anyMatch(volume -> volume.bytesRead() > much);
      case HUNG_VOLUME,
          SLOW_DISK,
          PACKET_LOSS,
          FORGOTTEN_CONNECTIONS,
          LOST_LARGE_PACKETS,
          STALL,
          SWITCHOVER,
          POWER_LOST,
          BUSY_SWITCHOVER,
          BATCH_SWITCHOVER,
          BUSY_POWER_LOST,
          REPLAY_BACKLOG ->
          true;
    };
  }

  /** The kernel lets some of the file system's own writes pass the limit. */
  private static boolean isSlow(LoopDisk.Traffic volume, MachineUse use) {
    return volume.writes() > 0 && volume.writes() < 6 * SLOW_IOPS * use.seconds();
  }

  boolean allowsMoves(long moves) {
    return this == COLD_CACHE ? moves == 1 : kind != Kind.HARMLESS || moves == 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
