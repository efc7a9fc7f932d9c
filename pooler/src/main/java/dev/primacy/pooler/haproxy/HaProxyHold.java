package dev.primacy.pooler.haproxy;

import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.Topology;
import dev.primacy.os.Deadline;
import dev.primacy.pooler.haproxy.HaProxyConsole.Row;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes HAProxy's new connections wait while the primary changes. It sets a variable to the time at
 * which the hold ends, and the action {@code primacy-hold} of {@code haproxy.lua} waits until then.
 * So HAProxy itself ends the hold of an adapter that has died.
 *
 * <p>Never use {@code set maxconn frontend} for this. Raising that limit while a connection waits
 * crashes the HAProxy of Debian 12. And {@code disable frontend} refuses connections.
 */
final class HaProxyHold {

  private static final Logger LOGGER = LoggerFactory.getLogger(HaProxyHold.class);
  // The variable outlasts the hold, so that the adapter can first take the former primary out.
  private static final Duration EXPIRY_DELAY = Duration.ofSeconds(3);
  // A login that began just before the hold should end before the primary stops.
  private static final Duration LOGIN_DELAY = Duration.ofMillis(100);
  private static final Set<Phase> CHANGING =
      Set.of(Phase.PHASE_STOPPING_PRIMARY, Phase.PHASE_CHOOSING_PRIMARY, Phase.PHASE_PROMOTING);

  /** One change of primary, from the first request for a hold until a primary is certain again. */
  private record Change(String formerPrimary, Deadline deadline) {}

  private final HaProxyConsole console;
  private final String backend;
  private final Duration timeout;
  private Optional<Change> change = Optional.empty();
  private boolean isHolding;
  private boolean hasCleared; // a previous adapter may have left a hold
  private long switchover;

  HaProxyHold(HaProxyConsole console, String backend, Duration timeout) {
    this.console = console;
    this.backend = backend;
    this.timeout = timeout;
  }

  static boolean isPrimaryChanging(Topology topology) {
    return topology.hasPrimary() && CHANGING.contains(topology.getPhase());
  }

  /** Returns the last switchover that need not wait for this HAProxy any more. */
  long switchover() {
    return switchover;
  }

  /**
   * Begins, continues or ends the hold. HAProxy must already lead to a primary that is certain.
   *
   * @param primary the name of the primary's server; empty if there is none
   */
  void follow(PoolerInstruction newest, Optional<String> primary) throws IOException {
    Topology topology = newest.getTopology();
    boolean isAsked = newest.getPauseFor() > switchover;
    boolean isWanted =
        isPrimaryChanging(topology)
            || (topology.getPhase() == Phase.PHASE_PREPARING_SWITCHOVER
                && (isAsked || change.isPresent()));
    if (isWanted && (isAsked || change.isEmpty())) {
      change = Optional.of(new Change(primary.orElse(""), Deadline.after(timeout)));
      isHolding = true;
      LOGGER.info(
          "new connections wait for the next primary, for {} s at most", timeout.toSeconds());
    }
    if (isHolding) {
      continueOrEnd(change.orElseThrow(), isWanted, topology.getPrimary().getCertain(), isAsked);
    } else if (!hasCleared && newest.hasTopology()) {
      release();
    }
    if (!isWanted) {
      change = Optional.empty();
    }
    switchover = Math.max(switchover, newest.getPauseFor());
  }

  private void continueOrEnd(Change current, boolean isWanted, boolean isCertain, boolean isAsked)
      throws IOException {
    if (!isWanted && isCertain) {
      release();
      return;
    }
    List<Row> rows = console.listRows(backend);
    // The checks see a successor even if no manager reports it, as when it is on another site.
    List<String> writers = rows.stream().filter(Row::isWriter).map(Row::name).toList();
    String former = current.formerPrimary();
    if (isWanted && !current.deadline().hasPassed() && writers.stream().allMatch(former::equals)) {
      // This is repeated, because a reload forgets the variable.
      setEnd("date(%d)".formatted(current.deadline().remaining().plus(EXPIRY_DELAY).toSeconds()));
      if (isAsked && rows.stream().anyMatch(Row::hasRecentConnection)) {
        boolean _ = Deadline.after(LOGIN_DELAY).sleep(LOGIN_DELAY);
      }
      return;
    }
    boolean mayStillServe = isCertain && writers.equals(List.of(former));
    if (!mayStillServe && rows.stream().anyMatch(row -> row.name().equals(former))) {
      // It may be a standby by now, and stays up until several checks have failed.
      console.execute("set server %s/%s health down".formatted(backend, former));
    }
    release();
    LOGGER.warn("the managers have named no new primary, so only the health checks decide now");
  }

  private void release() throws IOException {
    setEnd("int(0)");
    isHolding = false;
    hasCleared = true;
  }

  /** HAProxy before 2.6 may refuse. It then works without a hold. */
  private void setEnd(String expression) throws IOException {
    String variable = "proc.primacy_hold_" + backend.replaceAll("\\W", "_");
    String complaint =
        console
            .query("experimental-mode on; set var %s %s".formatted(variable, expression))
            .strip();
    if (!complaint.isEmpty() && !isHolding) {
      LOGGER.warn("HAProxy cannot hold new connections; that needs version 2.6: {}", complaint);
    }
  }
}
