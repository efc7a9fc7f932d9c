package dev.primacy.agent.server.settings;

import dev.primacy.agent.replication.logical.SynchronizedStandbySlots;
import dev.primacy.agent.replication.logical.UnsafeSlots;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.wal.Lsn;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Loads a durability rule on a primary and proves that it is in effect. {@code SHOW} proves
 * nothing, because each walsender releases waiting commits by its own copy of the rule. And after
 * an empty rule, backends do not wait until the checkpointer has set a shared flag.
 */
public record DurabilityRuleLoader(LocalInstance instance) {

  private static final Duration INTERVAL = Duration.ofMillis(1);
  private static final Duration COMMIT_TIMEOUT = Duration.ofMillis(500);

  /**
   * Whether an immediate checkpoint could disturb a primary's clients. It cannot if few pages have
   * changed, or if commits wait for a missing standby anyway.
   */
  public static final String CHECKPOINT_COULD_DISTURB =
      """
      case when pg_is_in_recovery() then false
      else pg_size_bytes(current_setting('shared_buffers')) > pg_size_bytes('32MB')
        and pg_current_wal_lsn() - (pg_control_checkpoint()).redo_lsn > pg_size_bytes('4MB')
        and (select count(*) from pg_stat_replication where sync_priority > 0)
          >= coalesce(substring(current_setting('synchronous_standby_names') from '^ANY ([0-9]+)')::int, 0) end
      """;

  private static final Duration RELEASE_INTERVAL = Duration.ofMillis(25);
  private static final Duration RELEASE_TIMEOUT = Duration.ofMillis(200);

  private static final String SENDERS =
      "select pid, application_name, sync_priority, flush_lsn is not null from %s w"
          .formatted(ActivityViews.REPLICATION);
  // Not every sleep counts: SpinDelay may be the wait for the lock under which it clears its flag.
  private static final String CHECKPOINTER_WAITS =
      "exists (select from pg_stat_get_activity(null) where backend_type = 'checkpointer' and (wait_event_type = 'IO' or wait_event in ('CheckpointerMain', 'CheckpointWriteDelay')))";

  private static final String WAITERS =
      "select count(*) from %s a where wait_event = 'SyncRep'".formatted(ActivityViews.NOT_IDLE);

  /**
   * One row of {@code pg_stat_replication}. It shows which rule the walsender itself has loaded.
   *
   * @param replied whether its standby has reported a flush position; before that the priority is
   *     always 0
   */
  private record Sender(int pid, String name, int priority, boolean replied) {

    boolean hasLoaded(Set<String> names) {
      return replied && priority > 0 == names.contains(name);
    }
  }

  /**
   * The result, with the barrier of the loaded rule: the flush position that was read after the
   * proof.
   */
  public record Result(EffectOutcome outcome, Lsn barrier) {

    static Result failed(EffectOutcome outcome) {
      return new Result(outcome, Lsn.ZERO);
    }
  }

  /**
   * Loads {@code rule} and proves it.
   *
   * @param known the rule that all processes are proven to use now; empty after a failed attempt or
   *     a restart of the agent, when processes may use different rules
   */
  public Result loadAndProve(DurabilityRule rule, Optional<DurabilityRule> known, Deadline deadline)
      throws SQLException, IOException {
    if (instance.readState().inRecovery()) {
      return Result.failed(EffectOutcome.failed("the server runs as a standby"));
    }
    if (new UnsafeSlots(instance).drop(deadline) instanceof EffectOutcome.Failed failed) {
      return Result.failed(failed);
    }
    boolean mayAskTooFew = mayAskTooFew(rule, known);
    Files.deleteIfExists(proofFile());
    instance.directory().writeRuleMarker();
    instance.directory().putStandbySignal();
    // A promotion by hand leaves the standby marker behind.
    new StandbyMarkerFile(instance.directory()).delete();
    Map<String, String> settings =
        new TreeMap<>(SynchronizedStandbySlots.buildSettingsForRule(instance, rule));
    settings.put(OwnedSettings.COMMIT, OwnedSettings.chooseSynchronousCommit(instance.config()));
    EffectOutcome loaded = new SettingsWriter(instance).writeAndReload(settings, deadline);
    SuperuserSession session = instance.session();
    if (loaded instanceof EffectOutcome.Done) {
      loaded = prove(session, rule, known, mayAskTooFew, deadline);
    }
    if (loaded instanceof EffectOutcome.Done && !OwnedSettings.areFilesValid(session)) {
      loaded =
          EffectOutcome.failed(
              "PostgreSQL did not load the setting: " + OwnedSettings.readFileErrors(session));
    }
    if (loaded instanceof EffectOutcome.Failed) {
      return Result.failed(loaded);
    }
    Lsn barrier = WalEndFinder.findFlushedEnd(instance.directory(), instance.readState());
    releaseWaiters(session, deadline);
    saveProvenRule(rule);
    return new Result(EffectOutcome.DONE, barrier);
  }

  private EffectOutcome prove(
      SuperuserSession session,
      DurabilityRule rule,
      Optional<DurabilityRule> known,
      boolean mayAskTooFew,
      Deadline deadline)
      throws SQLException, IOException {
    Set<String> names = listApplicationNames(rule);
    // No view shows which W a walsender uses. Only a walsender that started after the reload
    // certainly uses the new one. But a standby with a replay backlog takes long to connect again,
    // so walsenders are replaced only if they may ask for too few standbys.
    EffectOutcome senders;
    if (mayAskTooFew) {
      senders = replaceWalsenders(session, deadline);
    } else if (known.isPresent()) {
      senders =
          awaitLoaded(
              session, names, findChangedNames(listApplicationNames(known.get()), names), deadline);
    } else {
      senders = awaitNoOthers(session, names, deadline);
    }
    boolean wasEmpty = known.isEmpty() || known.get().isAsync();
    return senders instanceof EffectOutcome.Done
            && wasEmpty
            && !rule.isAsync()
            && !isProvenByCommit(session, deadline)
        ? awaitCheckpointer(deadline)
        : senders;
  }

  /**
   * Returns whether a walsender may use a lower W than {@code rule}. Under a rule with W = 0 it
   * releases no commit, so it never uses less than 1.
   */
  private boolean mayAskTooFew(DurabilityRule rule, Optional<DurabilityRule> known)
      throws SQLException, IOException {
    if (known.isPresent()) {
      return !known.get().isAsync() && known.get().required() < rule.required();
    }
    return rule.required() > 1
        && !DurableFiles.read(proofFile())
            .equals(
                Optional.of(
                    formatProof(rule.required(), instance.readState().settings().standbyNames())));
  }

  /** Saves for the agent's next process that no walsender uses a lower W than {@code rule}. */
  public void saveProvenRule(DurabilityRule rule) throws IOException {
    if (rule.required() > 1) {
      Files.writeString(proofFile(), formatProof(rule.required(), rule.formatStandbyNames()));
    }
  }

  private String formatProof(int required, String standbyNames) throws IOException {
    return instance.findPostmaster().map(Postmaster::incarnation).orElse(0L)
        + " "
        + required
        + " "
        + standbyNames;
  }

  // It needs no sync, because it says nothing about a later start of the server.
  private Path proofFile() {
    return AgentFile.PROVEN_RULE.pathIn(instance.config());
  }

  /** Waits until only walsenders with these names can release commits. */
  private static EffectOutcome awaitNoOthers(
      SuperuserSession session, Set<String> names, Deadline deadline)
      throws SQLException, IOException {
    return EffectOutcome.doneIf(
        deadline.await(
            INTERVAL,
            () ->
                readWalsenders(session).stream()
                    .allMatch(s -> s.priority() == 0 || names.contains(s.name()))),
        "a walsender has not loaded synchronous_standby_names");
  }

  /**
   * Waits until the walsenders of all changed names have loaded the rule. A name without a
   * walsender needs no proof, because a new walsender reads the new rule.
   */
  private static EffectOutcome awaitLoaded(
      SuperuserSession session, Set<String> names, Set<String> changed, Deadline deadline)
      throws SQLException, IOException {
    return EffectOutcome.doneIf(
        deadline.await(
            INTERVAL,
            () ->
                readWalsenders(session).stream()
                    .allMatch(s -> !changed.contains(s.name()) || s.hasLoaded(names))),
        "a walsender has not loaded synchronous_standby_names");
  }

  /**
   * Spares a busy server the checkpoint. A checkpointer that sleeps or writes is not in the middle
   * of loading an older, empty rule, so it will not clear its flag any more. A later commit that
   * waits for standbys shows that the flag is set.
   */
  private static boolean isProvenByCommit(SuperuserSession session, Deadline deadline)
      throws SQLException, IOException {
    Deadline soon = deadline.limitTo(COMMIT_TIMEOUT);
    if (!holds(session, CHECKPOINT_COULD_DISTURB)
        || !soon.await(INTERVAL, () -> holds(session, CHECKPOINTER_WAITS))) {
      return false;
    }
    // An earlier commit may be released, and not have woken up yet. The clock may have been set
    // back.
    String since =
        session.queryOne(
            "select greatest(clock_timestamp(), max(query_start))::text from pg_stat_get_activity(null)",
            row -> row.getString(1));
    String commitWaits =
        "exists (select from pg_stat_get_activity(null) where wait_event_type = 'IPC' and wait_event = 'SyncRep' and query_start > '%s')"
            .formatted(since);
    return soon.await(INTERVAL, () -> holds(session, commitWaits));
  }

  private static boolean holds(SuperuserSession session, String condition) throws SQLException {
    return session.queryOne("select " + condition, row -> row.getBoolean(1));
  }

  /**
   * Proves that the checkpointer process has applied the last configuration reload. It requests a
   * checkpoint and waits until that has begun, because the checkpointer reads its configuration
   * first. It does not wait for the end of the checkpoint, which may take minutes.
   */
  private EffectOutcome awaitCheckpointer(Deadline deadline) throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    // A new session: before the postmaster creates it, it has signalled the reload to all
    // processes.
    SuperuserSession asking = SuperuserSession.open(config, config.times().effect());
    int pid = asking.queryOne("select pg_backend_pid()", row -> row.getInt(1));
    AtomicBoolean ended = new AtomicBoolean();
    TaskSupervisor.spawn("checkpoint", () -> runCheckpoint(asking, ended));
    SuperuserSession session = instance.session();
    return EffectOutcome.doneIf(
        deadline.await(INTERVAL, () -> ended.get() || isWaitingForCheckpoint(session, pid)),
        "the checkpointer has not loaded synchronous_standby_names");
  }

  private static boolean isWaitingForCheckpoint(SuperuserSession session, int pid)
      throws SQLException {
    return session.queryOne(
        "select count(*) from pg_stat_get_activity(%d) where wait_event = 'CheckpointDone'"
            .formatted(pid),
        row -> row.getInt(1) > 0);
  }

  private static void runCheckpoint(SuperuserSession asking, AtomicBoolean ended) {
    try (asking) {
      asking.disableTimeout();
      asking.execute("checkpoint");
      ended.set(true);
    } catch (SQLException e) {
      // Nothing is proven, so the caller waits until its deadline.
    }
  }

  private static Set<String> listApplicationNames(DurabilityRule rule) {
    Set<String> names = new HashSet<>();
    rule.syncStandbys().forEach(a -> names.add(a.applicationName()));
    return names;
  }

  private static Set<String> findChangedNames(Set<String> before, Set<String> after) {
    Set<String> changed = new HashSet<>(before);
    changed.addAll(after);
    changed.removeIf(name -> before.contains(name) && after.contains(name));
    return changed;
  }

  private static EffectOutcome replaceWalsenders(SuperuserSession session, Deadline deadline)
      throws SQLException, IOException {
    Set<Integer> old = new HashSet<>();
    for (Sender sender : readWalsenders(session)) {
      // Without a priority a walsender releases no commit, whatever W it has loaded. So backups,
      // clones and logical subscribers keep their connections.
      if (sender.priority() > 0) {
        old.add(sender.pid());
      }
    }
    return EffectOutcome.doneIf(
        deadline.await(
            INTERVAL,
            () -> {
              old.retainAll(readWalsenders(session).stream().map(Sender::pid).toList());
              for (int pid : old) {
                terminateWalsender(session, pid);
              }
              return old.isEmpty();
            }),
        "a walsender that may still use an old synchronous_standby_names does not exit");
  }

  /** Asks a walsender to end. If its client reads nothing, only a second request ends it. */
  public static void terminateWalsender(SuperuserSession session, int pid) throws SQLException {
    session.execute("select pg_terminate_backend(pid) from pg_stat_replication where pid = " + pid);
  }

  /**
   * Releases the commits that wait although the new rule no longer requires it. PostgreSQL releases
   * them only at the next reply of a standby, up to 10 s later. A small local commit makes the
   * standbys reply now.
   */
  private static void releaseWaiters(SuperuserSession session, Deadline deadline)
      throws SQLException, IOException {
    Deadline end = deadline.limitTo(RELEASE_TIMEOUT);
    while (countWaitingCommits(session) > 0 && !end.hasPassed()) {
      session.execute("select pg_logical_emit_message(true, 'primacy', '')");
      if (end.limitTo(RELEASE_INTERVAL).await(INTERVAL, () -> countWaitingCommits(session) == 0)) {
        return;
      }
    }
  }

  private static int countWaitingCommits(SuperuserSession session) throws SQLException {
    return session.queryOne(WAITERS, row -> row.getInt(1));
  }

  private static List<Sender> readWalsenders(SuperuserSession session) throws SQLException {
    return session.query(
        SENDERS,
        row -> new Sender(row.getInt(1), row.getString(2), row.getInt(3), row.getBoolean(4)));
  }
}
