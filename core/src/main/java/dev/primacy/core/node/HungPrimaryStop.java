package dev.primacy.core.node;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import java.time.Duration;
import java.util.List;

/**
 * Decides when a primary on a hung or slow volume is killed without the agent's loop, which may
 * hang too. Clients would otherwise wait on the old server. No failover relies on this kill as a
 * fence.
 *
 * @param memory the memory in the agent's last report
 * @param isPrimary whether the server ran as primary when the agent last knew its role
 */
public record HungPrimaryStop(AgentMemory memory, boolean isPrimary) {
  public static final HungPrimaryStop INITIAL = new HungPrimaryStop(AgentMemory.UNENROLLED, false);

  // Long enough for two readings of the device's counters, which show whether any write completes.
  private static final Duration STALL_THRESHOLD = Duration.ofSeconds(2);

  /**
   * Whether a postmaster may hang if it is asked to stop: it first writes its log and its PID file.
   */
  public static boolean needsKill(List<VolumeSample> volumes) {
    return volumes.stream().anyMatch(volume -> volume.isStalledFor(STALL_THRESHOLD));
  }

  /** Takes the agent's newest report into account. */
  public HungPrimaryStop withReport(AgentReport report) {
    return new HungPrimaryStop(
        report.memory(),
        switch (report.server()) {
          case ObservedServer.Primary _ -> true;
          case ObservedServer.Standby _, ObservedServer.Down _ -> false;
          case ObservedServer.Unresponsive _, ObservedServer.Unusable _, ObservedServer.Absent _ ->
              isPrimary;
        });
  }

  /** Whether to kill the server, now that another node is the confirmed primary of this epoch. */
  public boolean isDueAfterReplacement(Epoch confirmed, List<VolumeSample> volumes) {
    return isManagedPrimary()
        && !confirmed.isBefore(memory.accepted().epoch())
        && volumes.stream().anyMatch(VolumeSample::isSlowOrFailing);
  }

  /**
   * Whether to kill the server when the agent fails. Its volume refuses writes, so the agent may be
   * unable to start again and report that.
   */
  public boolean isDueAtAgentFailure(List<VolumeSample> volumes) {
    return isManagedPrimary()
        && volumes.stream().anyMatch(volume -> volume.isEssential() && volume.error().isPresent());
  }

  private boolean isManagedPrimary() {
    return isPrimary && memory.managesServer() && !memory.isPassive();
  }
}
