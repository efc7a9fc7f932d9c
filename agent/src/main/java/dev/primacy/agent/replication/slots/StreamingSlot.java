package dev.primacy.agent.replication.slots;

import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.StreamingSlotPlan.Facts;
import dev.primacy.core.reconciliation.slots.StreamingSlotPlan.UseSlot;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads and sets {@code primary_slot_name}. */
final class StreamingSlot implements Resource<Facts, UseSlot> {

  private static final Logger LOGGER = LoggerFactory.getLogger(StreamingSlot.class);

  private static final Facts NO_NEWS = new Facts("", Optional.empty(), false, 0);

  private final LocalInstance instance;
  private final AtomicReference<Facts> news = new AtomicReference<>(NO_NEWS);
  private boolean isStandby;
  private Optional<Lsn> lastEnd = Optional.empty();

  StreamingSlot(LocalInstance instance) {
    this.instance = instance;
  }

  /** Takes what a round has seen on the upstream. May be called from any thread. */
  void recordState(String slot, boolean usable) {
    news.set(new Facts("", usable ? Optional.of(slot) : Optional.empty(), !usable, 0));
  }

  void forgetState() {
    news.set(NO_NEWS);
  }

  @Override
  public Facts read(Turn turn) throws IOException, SQLException {
    Facts seen = news.getAndSet(NO_NEWS);
    isStandby = turn.standby().isPresent();
    long inFlightBytes = lastEnd.map(turn.walEnd()::bytesSince).orElse(0L);
    lastEnd = turn.standby().map(standby -> standby.end().lsn());
    String used = isStandby && seen.equals(NO_NEWS) ? "" : readName();
    return new Facts(
        used,
        seen.usable(),
        seen.refused() && !used.isEmpty() && !instance.readState().isStreaming(),
        inFlightBytes);
  }

  @Override
  public void apply(UseSlot change) throws IOException, SQLException {
    String before = readName();
    if (!write(change.name()) || !isStandby) {
      return;
    }
    if (change.name().isEmpty()) {
      LOGGER.info(
          "this standby streams without its replication slot {} until its upstream has it ready",
          before);
    } else {
      LOGGER.info(
          "this standby streams through its replication slot {} from now on", change.name());
    }
  }

  String readName() throws IOException {
    return instance.directory().readAutoConf().getValue(OwnedSettings.PRIMARY_SLOT).orElse("");
  }

  private boolean write(String slot) throws IOException, SQLException {
    // The server syncs a file for this, which may take longer than an observation allows.
    instance.setQueryTimeout(instance.config().times().effect());
    try {
      return new SettingsWriter(instance)
              .writeAndReload(
                  Map.of(OwnedSettings.PRIMARY_SLOT, slot),
                  Deadline.after(instance.config().times().observation()))
          instanceof EffectOutcome.Done;
    } finally {
      instance.setQueryTimeout(instance.config().times().observation());
    }
  }
}
