package dev.primacy.agent.server.settings;

import dev.primacy.agent.replication.logical.SynchronizedStandbySlots;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Notices changes by others to Primacy's own settings of a running server, and reverts them. */
public final class OwnedSettingsWatch {

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final RevertedSettings reverted;
  private @Nullable Checked checked;

  /** The file as it was at the last check, and for which role the settings were right then. */
  private record Checked(FileTime changed, boolean asStandby, boolean remoteApply) {}

  public OwnedSettingsWatch(
      LocalInstance instance, IncarnationObservations observations, RevertedSettings reverted) {
    this.instance = instance;
    this.observations = observations;
    this.reverted = reverted;
  }

  /** Carries out the {@link SettingsPlan}, if the file or the role has changed. */
  public void revertChanges(ObservedServer server) throws SQLException, IOException {
    // A former primary that somebody has started again still has its durability rule, although
    // nobody has changed the file.
    Checked now =
        new Checked(
            readModificationTime(),
            server instanceof ObservedServer.Standby,
            instance.config().cluster().policy().remoteApply());
    if (now.equals(checked)) {
      return;
    }
    var facts =
        new SettingsPlan.Facts(
            instance.directory().readAutoConf(),
            now.asStandby(),
            checked == null && !isStartedByAgent());
    var wanted =
        new SettingsPlan.Wanted(
            OwnedSettings.buildConstantSettings(instance.config()),
            findRuleSettings(now.asStandby()));
    checked = null; // the attempt may fail between a change and its reload
    for (SettingsPlan.Step step : SettingsPlan.compute(facts, wanted)) {
      carryOut(step);
    }
    checked = now; // not the current time: the file may have changed since
  }

  private Map<String, String> findRuleSettings(boolean ofStandby) throws SQLException, IOException {
    Map<String, String> settings = new TreeMap<>();
    if (ofStandby) {
      settings.put(OwnedSettings.STANDBY_NAMES, DurabilityRule.SENTINEL);
      settings.putAll(SynchronizedStandbySlots.buildStandbySettings(instance));
    } else if (observations.provenRule().isPresent()) {
      settings.putAll(
          SynchronizedStandbySlots.buildSettingsForRule(
              instance, observations.provenRule().get().rule()));
    }
    return settings;
  }

  private void carryOut(SettingsPlan.Step step) throws SQLException, IOException {
    SettingsWriter writer = new SettingsWriter(instance);
    switch (step) {
      case SettingsPlan.Report(var name, var needed, var byHand) ->
          reverted.add(name, needed, byHand);
      case SettingsPlan.DropProof _ -> observations.forgetProvenRule();
      case SettingsPlan.Write(var settings) -> {
        EffectOutcome _ =
            writer.writeAndReload(
                settings, Deadline.after(instance.config().times().observation()));
      }
      case SettingsPlan.Reload _ -> writer.reload();
    }
  }

  /**
   * Ensures that the next start is a start as a standby, even by hand. PostgreSQL removes the
   * signal file during a promotion. If the promotion was interrupted then, the next start would
   * continue on the old timeline. The sentinel rule ensures that after a promotion by hand no
   * commit is acknowledged.
   */
  public void ensureStandbyStart() throws IOException {
    instance.directory().putStandbySignal();
    Map<String, String> sentinels =
        new TreeMap<>(SynchronizedStandbySlots.buildStoppedServerSettings(instance));
    sentinels.put(OwnedSettings.STANDBY_NAMES, DurabilityRule.SENTINEL);
    new SettingsWriter(instance).write(sentinels);
  }

  /**
   * Otherwise the constants are not on its command line, and only a reload puts them into force.
   */
  private boolean isStartedByAgent() throws SQLException, IOException {
    return instance
        .session()
        .queryOne(
            "select source = 'command line' from pg_settings where name = 'data_sync_retry'",
            row -> row.getBoolean(1));
  }

  private FileTime readModificationTime() throws IOException {
    Path file = instance.directory().autoConfFile();
    return Files.exists(file) ? Files.getLastModifiedTime(file) : FileTime.fromMillis(0);
  }
}
