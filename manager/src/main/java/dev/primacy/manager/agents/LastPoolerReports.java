package dev.primacy.manager.agents;

import static dev.primacy.manager.agents.PoolerStreams.toOneLine;

import dev.primacy.api.v1.DeadConnectionCut;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Remembers the last report of each pooler beyond the end of its stream. Every manager has them, so
 * they outlast a host that is lost with both a pooler and the leader.
 */
public final class LastPoolerReports {

  // Any client may report poolers, under any names.
  private static final int MAX_POOLERS = 200;
  private static final int MAX_CLIENTS = 10_000_000;
  // After a longer silence, the pooler's host may have rebooted.
  private static final Duration MAX_COUNT_AGE = Duration.ofSeconds(30);
  private static final Set<String> PROGRAMS = Set.of("pgbouncer", "haproxy");

  /** A pooler's last report, and when it arrived. */
  public record Heard(PoolerStatus status, DeadConnectionCut lastCut, MonoTime at) {}

  // The pooler that has been silent for longest comes first.
  private final Map<ClusterId, SequencedMap<String, Heard>> byCluster = new HashMap<>();

  /** Takes a report that is already shortened, and returns it as the status shows it. */
  synchronized PoolerStatus record(ClusterId cluster, PoolerReport report, MonoTime now) {
    var poolers = byCluster.computeIfAbsent(cluster, _ -> new LinkedHashMap<>());
    PoolerStatus.Builder next = toStatus(report);
    Heard before = poolers.get(next.getName());
    if (before != null
        && now.since(before.at()).compareTo(MAX_COUNT_AGE) < 0
        && next.getClients() == 0
        && isFailing(next.build())) {
      // A pooler that hangs cannot say how many clients it has.
      next.setClients(before.status().getClients());
    }
    DeadConnectionCut cut =
        DeadConnectionCut.newBuilder()
            .setAtMillis(report.getLastCut().getAtMillis())
            .setClients(limitClients(report.getLastCut().getClients()))
            .setWaitedMillis(report.getLastCut().getWaitedMillis())
            .build();
    boolean wasDrained = false;
    if (before != null && next.getProgram().isEmpty()) {
      // The adapter starts or ends, or its pooler is down. That is how a planned reboot begins.
      wasDrained = before.status().getDrained();
      next.setProgram(before.status().getProgram())
          .setAddress(before.status().getAddress())
          .setReaderAddress(before.status().getReaderAddress());
    }
    PoolerStatus kept = next.clone().setDrained(next.getDrained() || wasDrained).build();
    poolers.putLast(next.getName(), new Heard(kept, cut, now));
    if (poolers.size() > MAX_POOLERS) {
      poolers.pollFirstEntry();
    }
    return next.build();
  }

  synchronized List<Heard> list(ClusterId cluster) {
    return List.copyOf(byCluster.getOrDefault(cluster, new LinkedHashMap<>()).values());
  }

  /** Whether the pooler's problem concerns the clients that are connected to it. */
  public static boolean isFailing(PoolerStatus pooler) {
    return !pooler.getProblem().isEmpty() && !pooler.getDrained();
  }

  private static PoolerStatus.Builder toStatus(PoolerReport report) {
    return PoolerStatus.newBuilder()
        .setName(toOneLine(report.getName()))
        .setProblem(toOneLine(report.getProblem()))
        .setNotRestarted(report.getNotRestarted())
        .setDrained(report.getDrained())
        .setCertificateProblem(toOneLine(report.getCertificateProblem()))
        .setPasswordProblem(toOneLine(report.getPasswordProblem()))
        .setReaderWarning(toOneLine(report.getReaderWarning()))
        .setVersionWarning(toOneLine(report.getVersionWarning()))
        .setProgram(PROGRAMS.contains(report.getProgram()) ? report.getProgram() : "")
        .setAddress(toValidAddress(report.getAddress()))
        .setReaderAddress(toValidAddress(report.getReaderAddress()))
        .setClients(limitClients(report.getClients()));
  }

  /** An address ends up in connection strings, where any other text could add parameters. */
  private static String toValidAddress(String text) {
    return Address.parse(text).map(Address::toString).orElse("");
  }

  private static int limitClients(int unsigned) {
    return (int) Math.min(Integer.toUnsignedLong(unsigned), MAX_CLIENTS);
  }
}
