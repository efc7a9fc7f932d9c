package dev.primacy.wire;

import dev.primacy.api.v1.CloneFrom;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.PostgresConfiguration.NamedValue;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.document.Setting;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Converts a cluster's configuration to protobuf and back. */
public final class ConfigurationMapper {
  private ConfigurationMapper() {}

  public static dev.primacy.api.v1.ClusterConfiguration write(ClusterConfiguration configuration) {
    return dev.primacy.api.v1.ClusterConfiguration.newBuilder()
        .setVersion(configuration.version())
        .setPolicy(ValueMapper.write(configuration.policy()))
        .setPostgres(write(configuration.postgres()))
        .build();
  }

  public static ClusterConfiguration read(dev.primacy.api.v1.ClusterConfiguration configuration) {
    return new ClusterConfiguration(
        configuration.getVersion(),
        ValueMapper.read(configuration.getPolicy()),
        read(configuration.getPostgres()));
  }

  public static dev.primacy.api.v1.PostgresConfiguration write(PostgresConfiguration postgres) {
    var builder = dev.primacy.api.v1.PostgresConfiguration.newBuilder();
    SourceSettings source = postgres.source();
    if (!source.equals(SourceSettings.NONE)) {
      builder
          .getSourceBuilder()
          .addAllHosts(source.hosts())
          .setArchive(source.archive())
          .setSlot(source.slot())
          .setMaxDataLoss(source.maxDataLoss());
    }
    if (postgres.prewarmMaxRate() != PostgresConfiguration.DEFAULT_PREWARM_MAX_RATE) {
      builder.setPrewarmMaxRate(postgres.prewarmMaxRate());
    }
    return builder
        .addAllParameters(write(postgres.parameters()))
        .addAllHba(postgres.hba())
        .addAllIdent(postgres.ident())
        .addAllInitdb(write(postgres.initdb()))
        .setBackup(write(postgres.backup()))
        .setCloning(write(postgres.cloning()))
        .build();
  }

  public static PostgresConfiguration read(dev.primacy.api.v1.PostgresConfiguration postgres) {
    return new PostgresConfiguration(
        read(postgres.getParametersList()),
        postgres.getHbaList(),
        postgres.getIdentList(),
        read(postgres.getInitdbList()),
        postgres.hasBackup() ? read(postgres.getBackup()) : BackupSettings.DEFAULT,
        read(postgres.getCloning()),
        postgres.hasSource() ? read(postgres.getSource()) : SourceSettings.NONE,
        postgres.hasPrewarmMaxRate()
            ? postgres.getPrewarmMaxRate()
            : PostgresConfiguration.DEFAULT_PREWARM_MAX_RATE);
  }

  private static SourceSettings read(dev.primacy.api.v1.SourceSettings source) {
    return new SourceSettings(
        source.getHostsList(), source.getArchive(), source.getSlot(), source.getMaxDataLoss());
  }

  private static dev.primacy.api.v1.BackupSettings write(BackupSettings backup) {
    var written =
        dev.primacy.api.v1.BackupSettings.newBuilder()
            .setMaxArchiveDelay(ValueMapper.write(backup.maxArchiveDelay()));
    backup.restoreCommand().ifPresent(written::setRestoreCommand);
    backup.verifyCommand().ifPresent(written::setVerifyCommand);
    written.setHistoryCopiedUpTo(backup.historyCopiedUpTo());
    backup.maxVerifyAge().ifPresent(age -> written.setMaxVerifyAge(ValueMapper.write(age)));
    return written.build();
  }

  private static BackupSettings read(dev.primacy.api.v1.BackupSettings backup) {
    return new BackupSettings(
        toOptional(backup.getRestoreCommand()),
        ValueMapper.read(backup.getMaxArchiveDelay()),
        toOptional(backup.getVerifyCommand()),
        backup.hasMaxVerifyAge()
            ? Optional.of(ValueMapper.read(backup.getMaxVerifyAge()))
            : Optional.empty(),
        backup.getHistoryCopiedUpTo());
  }

  private static dev.primacy.api.v1.CloneSettings write(CloneSettings cloning) {
    return dev.primacy.api.v1.CloneSettings.newBuilder()
        .setCommand(cloning.command().orElse(""))
        .setFrom(
            switch (cloning.from()) {
              case PRIMARY -> CloneFrom.CLONE_FROM_PRIMARY;
              case STANDBY -> CloneFrom.CLONE_FROM_STANDBY;
            })
        .setMaxRate(cloning.maxRate().orElse(0L))
        .build();
  }

  private static CloneSettings read(dev.primacy.api.v1.CloneSettings cloning) {
    return new CloneSettings(
        toOptional(cloning.getCommand()),
        switch (cloning.getFrom()) {
          case CLONE_FROM_PRIMARY -> CloneSettings.From.PRIMARY;
          case CLONE_FROM_STANDBY -> CloneSettings.From.STANDBY;
          case UNRECOGNIZED -> throw new IllegalArgumentException("unknown value of clone.from");
        },
        Optional.of(cloning.getMaxRate()).filter(rate -> rate > 0));
  }

  private static Optional<String> toOptional(String text) {
    return text.isEmpty() ? Optional.empty() : Optional.of(text);
  }

  public static List<ConfigurationSetting> writeSettings(List<Setting> settings) {
    return settings.stream()
        .map(s ->
            ConfigurationSetting.newBuilder()
                .setKey(s.key())
                .addAllValues(s.values())
                .setPlace(s.place())
                .build())
        .toList();
  }

  public static List<Setting> readSettings(List<ConfigurationSetting> settings) {
    return settings.stream()
        .map(s -> new Setting(s.getKey(), s.getValuesList(), s.getPlace()))
        .toList();
  }

  private static List<NamedValue> write(SortedMap<String, String> values) {
    return values.entrySet().stream()
        .map(e -> NamedValue.newBuilder().setName(e.getKey()).setValue(e.getValue()).build())
        .toList();
  }

  private static SortedMap<String, String> read(List<NamedValue> values) {
    SortedMap<String, String> byName = new TreeMap<>();
    values.forEach(value -> byName.put(value.getName(), value.getValue()));
    return byName;
  }
}
