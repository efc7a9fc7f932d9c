package dev.primacy.agent.server.settings;

import dev.primacy.agent.replication.logical.SynchronizedStandbySlots;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.SettingsChange;
import dev.primacy.core.reconciliation.SettingsPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.ApplyDelay;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.DurabilityFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Reads the facts of the {@link SettingsPlan} from the real server, and makes its changes. */
public final class OwnedSettingsWatch implements Resource<SettingsPlan.Facts, SettingsChange> {

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final RevertedSettings reverted;
  private final BooleanSupplier acknowledges;
  private Optional<SettingsPlan.Settings> settings = Optional.empty();
  private @Nullable Version version;
  private boolean loaded;
  private boolean signalRemoved;

  /** The settings are read again only when any of this changes. */
  private record Version(FileTime file, FileTime copy, boolean standby, boolean remoteApply) {}

  public OwnedSettingsWatch(
      LocalInstance instance,
      IncarnationObservations observations,
      RevertedSettings reverted,
      BooleanSupplier acknowledges) {
    this.instance = instance;
    this.observations = observations;
    this.reverted = reverted;
    this.acknowledges = acknowledges;
  }

  @Override
  public SettingsPlan.Facts read(Turn turn) throws SQLException, IOException {
    return new SettingsPlan.Facts(
        turn.answers() && !turn.isPaused()
            ? readSettings(turn.standby().isPresent())
            : Optional.empty(),
        signalRemoved,
        new ApplyDelay(instance).isSuspended(),
        acknowledges.getAsBoolean());
  }

  private Optional<SettingsPlan.Settings> readSettings(boolean ofStandby)
      throws SQLException, IOException {
    DurabilityFile copy = new DurabilityFile(instance.directory());
    // A former primary that somebody has started again still has its durability rule, although
    // nobody has changed the file.
    Version now =
        new Version(
            readModificationTime(instance.directory().autoConfFile()),
            readModificationTime(copy.path()),
            ofStandby,
            instance.config().cluster().policy().remoteApply());
    if (!now.equals(version)) {
      loaded = loaded || isStartedByAgent();
      Map<String, String> constants = OwnedSettings.buildConstantSettings(instance.config());
      Map<String, String> rule = findRuleSettings(ofStandby);
      Map<String, String> file = instance.directory().readAutoConf().settings();
      // A setting counts as written only if its second copy agrees.
      copy.findMissing(constants).forEach(file::remove);
      copy.findMissing(rule).forEach(file::remove);
      settings = Optional.of(new SettingsPlan.Settings(file, constants, rule, !loaded));
      version = now;
    }
    return settings;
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

  @Override
  public void apply(SettingsChange change) throws SQLException, IOException {
    version = null;
    SettingsWriter writer = new SettingsWriter(instance);
    switch (change) {
      case SettingsChange.Report(var name, var needed, var byHand) ->
          reverted.add(name, needed, byHand);
      case SettingsChange.DropProof _ -> observations.forgetProvenRule();
      case SettingsChange.Write(var wanted) -> {
        loaded = false; // it may fail between the change and the reload
        writer.writeAndReload(wanted, Deadline.after(instance.config().times().observation()));
        loaded = true;
      }
      case SettingsChange.Reload _ -> {
        writer.reload();
        loaded = true;
      }
      case SettingsChange.PrepareStandbyStart _ -> prepareStandbyStart();
      case SettingsChange.RemoveStandbySignal _ -> {
        instance.directory().removeStandbySignal();
        signalRemoved = true;
      }
      case SettingsChange.RestoreStandbySignal _ -> {
        instance.directory().putStandbySignal();
        signalRemoved = false;
      }
      case SettingsChange.SuspendApplyDelay _ -> new ApplyDelay(instance).setSuspended(true);
      case SettingsChange.RestoreApplyDelay _ -> new ApplyDelay(instance).setSuspended(false);
    }
  }

  /** The sentinel rule ensures that after a promotion by hand no commit is acknowledged. */
  private void prepareStandbyStart() throws IOException {
    instance.directory().putStandbySignal();
    Map<String, String> sentinels =
        new TreeMap<>(SynchronizedStandbySlots.buildStoppedServerSettings(instance));
    sentinels.put(OwnedSettings.STANDBY_NAMES, DurabilityRule.SENTINEL);
    new SettingsWriter(instance).write(sentinels);
  }

  /**
   * Whether the agent has started this server. If not, the constant settings are not on the
   * server's command line, and only a reload puts them into force.
   */
  private boolean isStartedByAgent() throws SQLException, IOException {
    return instance
        .session()
        .queryOne(
            "select source = 'command line' from pg_settings where name = 'data_sync_retry'",
            row -> row.getBoolean(1));
  }

  private static FileTime readModificationTime(Path file) throws IOException {
    return Files.exists(file) ? Files.getLastModifiedTime(file) : FileTime.fromMillis(0);
  }
}
