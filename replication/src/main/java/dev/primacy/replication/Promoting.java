package dev.primacy.replication;

import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.cluster.Timeline;
import dev.primacy.core.node.LocalEffect.Promote;
import dev.primacy.fencing.Stopping;
import dev.primacy.monitor.WalEnd;
import dev.primacy.postgres.Deadline;
import dev.primacy.postgres.EffectOutcome;
import dev.primacy.postgres.HistoryFiles;
import dev.primacy.postgres.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.Postmaster;
import dev.primacy.postgres.ReplayBlockReason;
import dev.primacy.postgres.ServerState;
import dev.primacy.postgres.ServerStateLock;
import dev.primacy.postgres.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Promotes a detached standby to primary on exactly the ordered timeline. It prepares the history
 * files, loads the durability rule, promotes at once, and then restores {@code standby.signal}.
 */
final class Promoting {

  // More frequent queries take a processor from the promotion itself.
  private static final Duration INTERVAL = Duration.ofMillis(4);
  // A standby that has just lost its upstream sleeps before it notices the promotion. A reload
  // wakes it.
  private static final Duration NUDGE = Duration.ofMillis(20);

  // Finds the sessions that block replay. A snapshot blocks a cleanup, and a lock blocks another
  // lock. PostgreSQL does not show which session pins a page, so every active one counts.
  private static final String READERS_IN_THE_WAY =
      """
      select pg_terminate_backend(r.pid) from pg_stat_activity s join pg_stat_activity r
          on r.backend_type = 'client backend' and r.application_name <> 'primacy'
      where s.backend_type = 'startup'
        and (s.wait_event like 'RecoveryConflict%' and r.backend_xmin is not null
          or s.wait_event_type = 'BufferPin' and r.state <> 'idle'
          or s.wait_event_type = 'Lock' and exists (
            select from pg_locks w join pg_locks h
                on (h.locktype, h.database, h.relation) = (w.locktype, w.database, w.relation)
            where w.pid = s.pid and not w.granted and h.granted and h.pid = r.pid))
      """;

  private final LocalInstance instance;

  Promoting(LocalInstance instance) {
    this.instance = instance;
  }

  EffectOutcome run(Promote order, Deadline deadline) throws SQLException, IOException {
    ServerState state = instance.state();
    if (!state.inRecovery()) {
      instance.directory().putStandbySignal();
      return EffectOutcome.doneIf(
          isOn(order.timeline(), state), "the server is already a primary, on another timeline");
    }
    if (state.receiver() || state.restores() || !state.settings().primaryConninfo().isBlank()) {
      return EffectOutcome.failed(
          "the server may still receive WAL from another node or an archive");
    }
    // The history files are prepared before the rule is loaded. If somebody promotes the server by
    // hand after that, it begins the ordered timeline. The commits that the rule acknowledges there
    // then count.
    EffectOutcome promoted =
        prepare(order.timeline(), written(state), state.settings().archiving())
            .then(() ->
                new OwnedSettings(instance)
                    .put(
                        Map.of(OwnedSettings.STANDBY_NAMES, order.rule().standbyNames()), deadline))
            .then(() -> promote(deadline));
    return promoted.then(() -> settle(order.timeline()));
  }

  private int written(ServerState state) throws IOException {
    return WalEnd.at(instance.directory(), state.replayed(), state)
        .map(end -> end.timeline().number())
        .orElse(instance.directory().history().newestNumber());
  }

  /**
   * Prepares the history files, so that the promotion begins exactly the wanted timeline.
   *
   * @param written number of the timeline on which the server's WAL ends
   */
  EffectOutcome prepare(Timeline wanted, int written, boolean archived) throws IOException {
    HistoryFiles history = instance.directory().history();
    if (history.exists(wanted.number())) {
      return EffectOutcome.failed("timeline " + wanted + " already has a history file");
    }
    int own = history.newestNumber();
    // Timeline numbers only rise: PostgreSQL would take a higher number than the ordered one.
    if (own >= wanted.number()) {
      return EffectOutcome.failed("the server is already on timeline " + own);
    }
    history.prepare(written, wanted, archived);
    return EffectOutcome.DONE;
  }

  private EffectOutcome promote(Deadline deadline) throws SQLException, IOException {
    SuperuserSession session = instance.session();
    boolean asked = session.one("select pg_promote(false)", row -> row.getBoolean(1));
    if (!asked) {
      instance.directory().history().forgetPreparations();
      return EffectOutcome.failed(
          "PostgreSQL refused the promotion; see " + instance.config().serverLog());
    }
    return awaitEndOfRecovery(session, deadline);
  }

  /**
   * Waits until recovery ends, for as long as replay makes progress. No other node would be ready
   * sooner.
   */
  private EffectOutcome awaitEndOfRecovery(SuperuserSession session, Deadline deadline)
      throws SQLException, IOException {
    ServerStateLock turn = instance.turn();
    Optional<Postmaster> postmaster = instance.postmaster();
    Deadline end = deadline;
    Lsn replayed = Lsn.ZERO;
    while (!turn.await(end.orIn(NUDGE), INTERVAL, () -> !isInRecovery(session))) {
      if (deadline.isGivenUp()) {
        // Otherwise the server would complete the promotion, although its order is no longer valid.
        EffectOutcome _ =
            new Stopping(instance).run(Deadline.in(instance.config().times().effect()));
        instance.directory().putStandbySignal();
        return EffectOutcome.failed("a newer order cancelled the promotion");
      }
      ServerState state = instance.state();
      if (state.replayed().isAfter(replayed)) {
        replayed = state.replayed();
        end = turn.deadline(instance.config().times().promote());
      } else if (state.heldUp().filter(ReplayBlockReason.IN_CONFLICT::equals).isPresent()) {
        endReadersInTheWay(session);
      }
      if (end.hasPassed()) {
        return EffectOutcome.failed(
            "the promotion did not end, and replay made no progress; see "
                + instance.config().serverLog());
      }
      // A reload makes every process of the server read its files, so it is not sent in vain.
      if (state.parkedAt().isPresent() || state.heldUp().isPresent()) {
        postmaster.ifPresent(p -> p.signal(Libc.SIGHUP));
      }
    }
    return EffectOutcome.DONE;
  }

  /**
   * Terminates the sessions that block replay. A promotion ignores pauses and delays, but it waits
   * for readers as long as {@code max_standby_streaming_delay} allows, perhaps forever. A new value
   * would not be read meanwhile. Readers can repeat their queries, but no client can write before
   * the promotion ends.
   */
  private static void endReadersInTheWay(SuperuserSession session) throws SQLException {
    List<Boolean> _ = session.query(READERS_IN_THE_WAY, row -> row.getBoolean(1));
  }

  private static boolean isInRecovery(SuperuserSession session) throws SQLException {
    return session.one("select pg_is_in_recovery()", row -> row.getBoolean(1));
  }

  /**
   * Checks that the server is on the ordered timeline. Otherwise stops it, because commits on
   * another timeline must not count.
   */
  EffectOutcome settle(Timeline ordered) throws SQLException, IOException {
    instance.directory().putStandbySignal();
    ServerState state = instance.state();
    if (isOn(ordered, state)) {
      return EffectOutcome.DONE;
    }
    instance.postmaster().ifPresent(p -> p.signal(Libc.SIGQUIT));
    return EffectOutcome.failed(
        "another program promoted the server to timeline %d instead of %s, so it was stopped"
            .formatted(state.timeline().orElse(0), ordered));
  }

  private boolean isOn(Timeline wanted, ServerState state) throws IOException {
    return state.timeline().isPresent()
        && instance.directory().history().timeline(state.timeline().getAsInt()).equals(wanted);
  }
}
