package dev.primacy.agent.loop;

import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.node.HungPrimaryStop;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.monitor.speed.StorageWaits;
import dev.primacy.wire.VolumeMapper;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the managers of slow volumes, and ends a replaced primary on a hung one. It needs neither a
 * disk nor the agent's loop.
 */
public final class VolumeReporter {
  private static final Logger LOGGER = LoggerFactory.getLogger(VolumeReporter.class);

  private final LocalPostgres server;
  private final Consumer<AgentMessage.Builder> send;
  private final Runnable onStall;
  private final StorageWaits waits;
  private volatile List<VolumeSample> slow = List.of();
  private volatile HungPrimaryStop stop = HungPrimaryStop.INITIAL;
  private volatile boolean hasKilled;
  private volatile boolean mayServeWrites;

  /**
   * @param onStall called three times a second while a volume is stalled
   */
  public VolumeReporter(
      LocalPostgres server,
      Consumer<AgentMessage.Builder> send,
      StorageWaits waits,
      Runnable onStall) {
    this.server = server;
    this.send = send;
    this.waits = waits;
    this.onStall = onStall;
  }

  public void onSamples(List<VolumeSample> all) {
    boolean wasSlow = !slow.isEmpty();
    Duration wait =
        waits.observe(mayServeWrites && all.stream().anyMatch(VolumeSample::isSlowOrFailing));
    slow =
        all.stream()
            .filter(VolumeSample::isSlowOrFailing)
            .map(volume -> volume.clientWait().isZero() ? volume.withClientWait(wait) : volume)
            .toList();
    if (wasSlow || !slow.isEmpty()) {
      send.accept(AgentMessage.newBuilder().setVolumes(VolumeMapper.write(slow)));
    }
    boolean isStalled = HungPrimaryStop.needsKill(slow);
    server.setVolumeStalled(isStalled);
    if (isStalled) {
      onStall.run();
    } else if (slow.isEmpty()) {
      hasKilled = false;
    }
  }

  public synchronized void onReport(AgentReport report) {
    stop = stop.withReport(report);
    mayServeWrites = stop.isPrimary() || report.memory().goal().asPrimary().isPresent();
  }

  public void onConfirmation(NodeStanding standing) {
    if (!standing.getPrimary().isEmpty()
        && !standing.getConfirmedPrimary()
        && !standing.getObserved()
        && stop.isDueAfterReplacement(new Epoch(standing.getEpoch()), slow)) {
      kill(standing.getPrimary() + " is primary now");
    }
  }

  public void onAgentFailure() {
    if (stop.isDueAtAgentFailure(slow)) {
      kill("the agent cannot go on");
    }
  }

  private void kill(String why) {
    if (!hasKilled) {
      hasKilled = true;
      server.kill();
      LOGGER.warn(
          "PostgreSQL is killed, because one of its volumes is slow or takes no writes, and {}",
          why);
    }
  }
}
