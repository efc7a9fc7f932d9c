package dev.primacy.simulation.postgres;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.SettingsChange;
import dev.primacy.core.reconciliation.SettingsPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Reads the facts of the {@link SettingsPlan} from a simulated server, and makes its changes. */
final class SimulatedSettings implements Resource<SettingsPlan.Facts, SettingsChange> {
  private static final String COMMIT = "synchronous_commit";
  private static final String NAMES = "synchronous_standby_names";

  private final SimulatedHost host;
  private final SimulatedServer server;
  private boolean signalRemoved;

  SimulatedSettings(SimulatedHost host, SimulatedServer server) {
    this.host = host;
    this.server = server;
  }

  @Override
  public SettingsPlan.Facts read(Turn turn) {
    SimulatedDataDirectory disk = Objects.requireNonNull(host.disk());
    Optional<SimulatedSyncStandbyNames> rule =
        turn.standby().isPresent() ? findSentinel() : server.loadedNames();
    var settings =
        new SettingsPlan.Settings(
            Map.of(COMMIT, disk.synchronousCommit ? "on" : "off", NAMES, disk.names.text()),
            Map.of(COMMIT, "on"),
            rule.map(names -> Map.of(NAMES, names.text())).orElse(Map.of()),
            false);
    return new SettingsPlan.Facts(
        Optional.of(settings).filter(_ -> turn.answers()),
        signalRemoved,
        disk.hold == SimulatedReplayBlockReason.DELAY_SUSPENDED,
        host.acknowledges());
  }

  private Optional<SimulatedSyncStandbyNames> findSentinel() {
    return Optional.of(SimulatedSyncStandbyNames.SENTINEL)
        .filter(_ -> host.safeguards().isOn(SimulatedSafeguard.SENTINEL_RULE_ON_STANDBY));
  }

  @Override
  public void apply(SettingsChange change) {
    SimulatedDataDirectory disk = Objects.requireNonNull(host.disk());
    switch (change) {
      case SettingsChange.Report _ -> {}
      case SettingsChange.DropProof _ -> server.unproven();
      case SettingsChange.Write(var settings) -> {
        disk.synchronousCommit |= "on".equals(settings.get(COMMIT));
        if (DurabilityRule.SENTINEL.equals(settings.get(NAMES))) {
          disk.names = SimulatedSyncStandbyNames.SENTINEL;
        }
        Objects.requireNonNull(host.instance()).reload();
      }
      case SettingsChange.Reload _ -> Objects.requireNonNull(host.instance()).reload();
      case SettingsChange.PrepareStandbyStart _ -> {
        disk.standbySignal = true;
        disk.names = findSentinel().orElse(disk.names);
      }
      case SettingsChange.RemoveStandbySignal _ -> {
        disk.standbySignal = false;
        signalRemoved = true;
      }
      case SettingsChange.RestoreStandbySignal _ -> {
        disk.standbySignal = true;
        signalRemoved = false;
      }
      case SettingsChange.SuspendApplyDelay _ ->
          host.holdReplay(SimulatedReplayBlockReason.DELAY_SUSPENDED);
      case SettingsChange.RestoreApplyDelay _ ->
          host.holdReplay(SimulatedReplayBlockReason.DELAYED);
    }
  }
}
