package dev.primacy.agent.metrics;

import dev.primacy.agent.clients.health.AgentPages;
import dev.primacy.agent.managers.ManagerLink;
import dev.primacy.api.v1.Archiver;
import dev.primacy.api.v1.Disk;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SlotWal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Position;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.GaugeReadings;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Sets the agent's metrics from its last report, each time the metrics page is requested. */
public record AgentGauges(
    Supplier<Optional<TimedReport>> last,
    Supplier<Optional<InstrumentedLocalServer.Running>> running,
    BooleanSupplier cloneRetriesExhausted,
    Supplier<List<ManagerLink>> links)
    implements Consumer<GaugeReadings> {

  /**
   * A report.
   *
   * @param at when it was made, in nanoseconds of the monotonic clock
   */
  public record TimedReport(AgentReport report, ServerDetails details, long at) {}

  private static final double NANOS = 1e9;
  private static final double MILLIS = 1000;

  @Override
  public void accept(GaugeReadings page) {
    last.get().ifPresent(latest -> setGauges(page, latest));
    running
        .get()
        .ifPresent(r -> page.set(AgentMetric.EFFECT_RUNNING, secondsSince(r.since()), r.effect()));
    page.set(AgentMetric.CLONE_RETRIES_EXHAUSTED, cloneRetriesExhausted.getAsBoolean());
    links
        .get()
        .forEach(
            link -> page.set(AgentMetric.STREAM, link.isAccepted(), link.manager().toString()));
  }

  private static void setGauges(GaugeReadings page, TimedReport latest) {
    page.set(AgentMetric.REPORT_AGE, secondsSince(latest.at()));
    page.set(AgentMetric.EPOCH, latest.report().promisedEpoch().number());
    LocalFacts facts = latest.report().facts();
    page.set(AgentMetric.SERVER_STATE, true, AgentPages.stateName(facts.server()));
    ServerDetails details = latest.details();

    setGauges(page, details.getArchiver());
    boolean commandFailed =
        details.getFindingsList().stream()
            .anyMatch(f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_ROLE_CHANGE_FAILED);
    page.set(AgentMetric.ROLE_CHANGE_FAILED, commandFailed);
    page.set(AgentMetric.TROUBLE, commandFailed || facts.trouble().isPresent());
    page.set(
        AgentMetric.CHECKSUM_FAILURES,
        details.getFindingsList().stream()
            .filter(f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_CHECKSUM_FAILURES)
            .mapToLong(f -> Long.parseLong(f.getValue()))
            .sum());
    if (!details.getServerVersion().isEmpty()) {
      page.set(AgentMetric.POSTGRES_VERSION, true, details.getServerVersion());
    }
    for (Disk disk : details.getDisksList()) {
      page.set(AgentMetric.DISK_FREE, disk.getFreeBytes(), disk.getContent(), disk.getPath());
      page.set(AgentMetric.DISK_SIZE, disk.getTotalBytes(), disk.getContent(), disk.getPath());
    }

    for (SlotWal slot : details.getSlotsList()) {
      page.set(AgentMetric.SLOT_KEPT, slot.getKeptBytes(), slot.getName());
      page.set(AgentMetric.SLOT_LOST, slot.getLost(), slot.getName());
      if (slot.hasSafeBytes()) {
        page.set(AgentMetric.SLOT_SAFE, slot.getSafeBytes(), slot.getName());
      }
    }
    if (details.hasCopying()) {
      page.set(AgentMetric.COPIED, details.getCopying().getDoneBytes());
      page.set(AgentMetric.COPY_SIZE, details.getCopying().getTotalBytes());
    }
    setGauges(page, facts.server());
  }

  private static void setGauges(GaugeReadings page, ObservedServer server) {
    switch (server) {
      case ObservedServer.Primary primary -> {
        setGauges(page, primary.walEnd());
        page.set(AgentMetric.COMMIT_WAIT, primary.commitWaitMillis() / MILLIS);
      }
      case ObservedServer.Standby standby -> {
        setGauges(page, standby.end());
        page.set(AgentMetric.WAL_REPLAYED, standby.replayed().value());
        standby
            .heardMillisAgo()
            .ifPresent(ago -> page.set(AgentMetric.UPSTREAM_SILENT, ago / MILLIS));
      }
      case ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Down _,
          ObservedServer.Unresponsive _ -> {}
    }
  }

  private static void setGauges(GaugeReadings page, Position end) {
    page.set(AgentMetric.TIMELINE, (long) end.timeline().number());
    page.set(AgentMetric.WAL_END, end.lsn().value());
  }

  private static void setGauges(GaugeReadings page, Archiver archiver) {
    page.set(AgentMetric.ARCHIVE_WAITING_FILES, archiver.getWaitingFiles());
    page.set(AgentMetric.ARCHIVE_WAITING_BYTES, archiver.getWaitingBytes());
    page.set(AgentMetric.ARCHIVE_DELAY, archiver.getOldestWaitingMillis() / MILLIS);
    page.set(AgentMetric.ARCHIVE_FAILING, archiver.getFailingMillis() / MILLIS);
    if (archiver.hasLastSuccessMillisAgo()) {
      page.set(AgentMetric.ARCHIVE_SUCCESS_AGE, archiver.getLastSuccessMillisAgo() / MILLIS);
    }
    if (archiver.hasFetchedMillisAgo()) {
      page.set(AgentMetric.ARCHIVE_FETCH_AGE, archiver.getFetchedMillisAgo() / MILLIS);
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / NANOS;
  }
}
