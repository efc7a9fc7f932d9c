package dev.primacy.replication;

import dev.primacy.core.cluster.Address;
import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.node.LocalEffect.Clone;
import dev.primacy.core.node.LocalEffect.Rewind;
import dev.primacy.core.node.LocalFacts.Copying;
import dev.primacy.fencing.Stopping;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.postgres.DataDirectory;
import dev.primacy.postgres.Deadline;
import dev.primacy.postgres.EffectOutcome;
import dev.primacy.postgres.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.StandbyNote;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Replaces this node's data by a rewind or a clone from another node. This may take hours. The
 * steps that do not touch the present data let looks run meanwhile.
 */
final class Rebuilding {

  private static final Duration INTERVAL = Duration.ofMillis(20);
  private static final Duration STALL = Duration.ofSeconds(10);

  private final LocalInstance instance;
  private final IncarnationObservations notes;
  private final CloneSlots slots;
  private final Consumer<Copying> progress;

  Rebuilding(
      LocalInstance instance,
      IncarnationObservations notes,
      CloneSlots slots,
      Consumer<Copying> progress) {
    this.instance = instance;
    this.notes = notes;
    this.slots = slots;
    this.progress = progress;
  }

  EffectOutcome clone(Clone order, Deadline deadline) throws IOException, SQLException {
    Optional<Address> source = Address.parse(order.source());
    if (source.isEmpty()) {
      return noAddress(order.source());
    }
    if (isDone(order.token())) {
      return EffectOutcome.DONE;
    }
    Cloning cloning = new Cloning(instance, slots, source.get(), order.token(), progress);
    return makeWay(cloning)
        .then(() -> aside(() -> cloning.copy(deadline)))
        .then(() -> aside(() -> cloning.prepareSwap(deadline)))
        .then(() -> cloning.swap(deadline))
        .then(() -> aside(cloning::clear));
  }

  private static EffectOutcome noAddress(String source) {
    return EffectOutcome.failed("'" + source + "' is not an address of the form host:port");
  }

  private EffectOutcome aside(EffectOutcome.Attempt part) throws IOException, SQLException {
    return instance.turn().aside(part::run);
  }

  private boolean isDone(long token) throws IOException {
    return instance.directory().contents() instanceof DataDirectory.Contents.Data
        && instance.directory().token().equals(OptionalLong.of(token))
        && !new StandbyNote(instance.directory()).hasDiverged();
  }

  private EffectOutcome makeWay(Cloning cloning) throws IOException, SQLException {
    if (instance.directory().isBeingBootstrapped()) {
      // An unfinished bootstrap contains no acknowledged commit, so it may be replaced.
      EffectOutcome _ = new Stopping(instance).run(Deadline.in(instance.config().times().effect()));
    }
    return cloning.check();
  }

  EffectOutcome rewind(Rewind order, Deadline deadline) throws IOException, SQLException {
    Optional<Address> source = Address.parse(order.source());
    if (source.isEmpty()) {
      return noAddress(order.source());
    }
    if (isDone(order.token())) {
      return EffectOutcome.DONE;
    }
    Rewinding rewinding = new Rewinding(instance, source.get(), order.token(), progress);
    return aside(() -> rewinding.check(deadline))
        .then(() -> endCleanly(deadline))
        .then(() -> aside(() -> rewinding.prepare(deadline)))
        .then(() -> rewinding.moveAside(deadline))
        .then(() -> aside(() -> rewinding.run(deadline)))
        .then(rewinding::putBack);
  }

  /**
   * Replays the server's own WAL to its end and stops the server cleanly. {@code pg_rewind} reads
   * the WAL end from the control file, which after a crash shows only the last checkpoint.
   */
  private EffectOutcome endCleanly(Deadline deadline) throws IOException, SQLException {
    return new Starting(instance, notes)
        .detached(deadline)
        .then(() -> awaitReplayed(deadline))
        .then(() -> stopFast(deadline));
  }

  private EffectOutcome awaitReplayed(Deadline deadline) throws IOException, SQLException {
    Lsn before = instance.state().replayed();
    while (!instance.turn().await(deadline.orIn(STALL), INTERVAL, this::isReplayed)) {
      Lsn replayed = instance.state().replayed();
      if (deadline.hasPassed() || replayed.equals(before)) {
        return EffectOutcome.failed(
            "the server did not replay its own WAL to the end; see "
                + instance.config().serverLog());
      }
      before = replayed;
    }
    return EffectOutcome.DONE;
  }

  private boolean isReplayed() throws IOException, SQLException {
    return instance.state().parkedAt().isPresent();
  }

  private EffectOutcome stopFast(Deadline deadline) throws IOException, SQLException {
    instance.postmaster().ifPresent(p -> p.signal(Libc.SIGINT));
    Deadline end = deadline.orIn(STALL.multipliedBy(3));
    return EffectOutcome.doneIf(
        instance.turn().await(end, INTERVAL, instance::hasEnded),
        "the server did not stop cleanly; see " + instance.config().serverLog());
  }
}
