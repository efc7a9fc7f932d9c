package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * One pass in which a standby reads the pages that the primary has in its buffers, and the rules
 * for its time and pace. A pass ends as soon as a different one is wanted.
 *
 * @param servers where the primary may be, as {@code host:port}
 * @param rate the most bytes to read in a second
 * @param request the number of the newest request for a switchover
 */
public record PrewarmPass(long incarnation, List<String> servers, long rate, long request) {

  public static final int PAGE_BYTES = 8192;

  /** A commit on the same disk waits behind at most one read of this size. */
  public static final int MAX_READ_BYTES = 128 << 10;

  /** Less data than this needs no prewarming, because clients load it within seconds. */
  public static final long MIN_DATA_BYTES = 64L << 20;

  /**
   * The time limit of one pass. Reading scattered pages could take hours, and a switchover waits
   * for the pass.
   */
  public static final Duration TIMEOUT = Duration.ofMinutes(30);

  // A disk also limits the number of reads, so a smaller read counts as this many bytes against the
  // rate.
  private static final int MIN_COST_BYTES = 64 << 10;
  // A pass begins only after this delay, because a primary that was just promoted needs its CPU
  // time for the clients.
  private static final Duration DELAY = Duration.ofSeconds(10);
  private static final int EARLY_REPETITIONS = 6;

  /** Neighbouring pages that are read at once. */
  public record Read(int firstPage, int pages) {}

  public PrewarmPass {
    servers = List.copyOf(servers);
  }

  /**
   * Returns the pass that this turn wants. There is none during a failover, a pause, a rebuild or a
   * stop.
   */
  public static Optional<PrewarmPass> find(Turn turn, long rate, long request) {
    List<String> servers = listServers(turn.goal());
    return servers.isEmpty()
            || rate == 0
            || turn.facts().incarnation() == 0
            || turn.facts().isStopping()
        ? Optional.empty()
        : Optional.of(new PrewarmPass(turn.facts().incarnation(), servers, rate, request));
  }

  private static List<String> listServers(Goal goal) {
    return switch (goal) {
      case Goal.BeStandby standby -> List.of(standby.primary().orElse(standby.upstream()));
      case Goal.FollowSource source -> source.hosts();
      case Goal.Enrol _,
          Goal.Bootstrap _,
          Goal.BePrimary _,
          Goal.PrepareSwitchover _,
          Goal.StopPrimary _,
          Goal.PromiseOnly _,
          Goal.Detached _,
          Goal.CatchUp _,
          Goal.Stopped _,
          Goal.Rebuild _,
          Goal.Paused _,
          Goal.Observe _,
          Goal.Adopt _,
          Goal.FollowStandbyLeader _,
          Goal.Drill _ ->
          List.of();
    };
  }

  /**
   * Says when this pass is due. It is repeated, because replay reads only the pages that change.
   *
   * @param answered the request of the last pass that has ended
   * @param unfinished how many passes in a row have failed or run out of time. After the first, the
   *     pass is repeated in a minute. Each further one doubles the interval, up to an hour, because
   *     reading the list of pages is expensive for the primary
   */
  public Schedule schedule(Turn turn, long answered, int unfinished) {
    long minutes = unfinished == 0 || unfinished > EARLY_REPETITIONS ? 60 : 1L << (unfinished - 1);
    return Schedule.every(Duration.ofMinutes(minutes))
        .rerunOnChange(this, request > answered ? Duration.ZERO : DELAY)
        .onlyIf(turn.standby().isPresent());
  }

  /**
   * Joins pages that lie close together, because one larger read costs less than two small ones.
   */
  public static List<Read> planReads(BitSet pages) {
    List<Read> reads = new ArrayList<>();
    int first = pages.nextSetBit(0);
    while (first >= 0) {
      int last = pages.previousSetBit(first + MAX_READ_BYTES / PAGE_BYTES - 1);
      reads.add(new Read(first, last - first + 1));
      first = pages.nextSetBit(last + 1);
    }
    return reads;
  }

  /**
   * Returns how long to rest after a read. A slow or busy disk is left alone for half of the time.
   */
  public Duration computeRest(long bytes, Duration took) {
    Duration rest = Duration.ofSeconds(Math.max(bytes, MIN_COST_BYTES)).dividedBy(rate).minus(took);
    return rest.compareTo(took) > 0 ? rest : took;
  }

  /**
   * Returns how much to read at most. More would push the most used pages out of the cache again.
   */
  public static long computeByteLimit(long availableMemory) {
    return availableMemory / 4 * 3;
  }
}
