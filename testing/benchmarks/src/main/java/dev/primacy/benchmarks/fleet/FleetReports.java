package dev.primacy.benchmarks.fleet;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.Verifications;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.wire.ReportMapper;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Adds to a simulated server's report what only a real one has. As on a busy server, the lag times
 * change in every report, and the other figures once a second.
 */
final class FleetReports {
  private static final long DISK_BYTES = 1L << 40;
  private static final SortedMap<String, Long> LIMITS =
      new TreeMap<>(
          Map.of(
              "max_connections",
              100L,
              "max_locks_per_transaction",
              64L,
              "max_prepared_transactions",
              0L,
              "max_wal_senders",
              10L,
              "max_worker_processes",
              8L));

  private FleetReports() {}

  static dev.primacy.api.v1.AgentReport write(AgentReport report) {
    long millis = report.asked().nanos() / 1_000_000;
    long seconds = millis / 1000;
    ServerDetails.Builder details =
        ServerDetails.newBuilder()
            .setServerVersion("17.5")
            .setVerifications(Verifications.getDefaultInstance());
    details.getArchiverBuilder().setMode("on");
    details
        .addDisksBuilder()
        .setContent("data and WAL")
        .setPath("/var/lib/postgresql/17/main")
        .setTotalBytes(DISK_BYTES)
        .setFreeBytes(DISK_BYTES - seconds);
    details.addSlotsBuilder().setName("primacy_one").setKeptBytes(seconds);
    details.addSlotsBuilder().setName("primacy_other").setKeptBytes(seconds);
    if (report.server() instanceof ObservedServer.Primary primary) {
      long lag = millis % 17;
      LagTimes times =
          LagTimes.newBuilder()
              .setWriteMillis(lag)
              .setFlushMillis(lag)
              .setReplayMillis(lag)
              .build();
      primary.walsenders().forEach(each -> details.putStandbyLags(each.applicationName(), times));
    } else if (report.server() instanceof ObservedServer.Standby standby) {
      details.getReplayPaceBuilder().setStreaming(standby.receiving());
    }
    return ReportMapper.write(report.with(report.facts().withLimits(LIMITS)), details.build());
  }
}
