package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/**
 * Restores autovacuum's counts of dead rows, which PostgreSQL neither replicates nor keeps in a
 * crash. Its facts are the tables of one database whose counts date from before the promotion.
 *
 * @param enabled the value of {@code failover.analyze}
 */
public record AnalyzePlan(boolean enabled)
    implements Plan<List<AnalyzePlan.Table>, AnalyzePlan.Recount> {
  // The work begins late, because a new primary first needs its disk to fill its cold cache, and to
  // let the old primary rejoin.
  private static final Duration DELAY = Duration.ofMinutes(5);

  /** A table without valid counts. */
  public record Table(long oid, long pages) {}

  /** Analyzes or vacuums one table. */
  public record Recount(Table table) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.ANALYZE;
    }
  }

  /** The work ends as soon as a switchover is prepared. */
  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.every(DELAY)
        .rerunOnChange(
            List.of(turn.facts().incarnation(), turn.goal().asPrimary().map(Goal.BePrimary::epoch)),
            DELAY)
        .onlyIf(enabled && turn.goal() instanceof Goal.BePrimary && turn.primary().isPresent());
  }

  /** The largest tables come first, because their dead rows can waste the most space. */
  @Override
  public List<Recount> decide(List<Table> tables, Turn turn) {
    return tables.stream()
        .sorted(Comparator.comparing(Table::pages, Comparator.reverseOrder()))
        .map(Recount::new)
        .toList();
  }
}
