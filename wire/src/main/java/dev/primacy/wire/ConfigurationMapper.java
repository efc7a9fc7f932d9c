package dev.primacy.wire;

import static dev.primacy.core.config.ConfigurationKeys.PREWARM_MAX_RATE;

import dev.primacy.api.v1.AsyncFallbackMode;
import dev.primacy.api.v1.CloneFrom;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.PostgresConfiguration.NamedValue;
import dev.primacy.api.v1.Switch;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SettingsByRole;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.document.Setting;
import java.time.Duration;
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
        .setPolicy(write(configuration.policy()))
        .setPostgres(write(configuration.postgres()))
        .build();
  }

  public static ClusterConfiguration read(dev.primacy.api.v1.ClusterConfiguration configuration) {
    return new ClusterConfiguration(
        configuration.getVersion(),
        read(configuration.getPolicy()),
        read(configuration.getPostgres()));
  }

  public static dev.primacy.api.v1.Policy write(Policy policy) {
    var builder =
        dev.primacy.api.v1.Policy.newBuilder()
            .setSynchronousStandbys(policy.synchronousStandbys())
            .setRemoteApply(policy.remoteApply())
            .setOtherZone(policy.otherZone())
            .setSynchronousFallback(write(policy.synchronousFallback()))
            .setFailoverWhenDegraded(write(policy.failoverWhenDegraded()))
            .setFailoverAnalyze(write(policy.failoverAnalyze()))
            .setTimes(write(policy.times()));
    builder
        .getBudgetBuilder()
        .setMaxInARow(policy.budget().maxInARow())
        .setResetAfter(ValueMapper.write(policy.budget().resetAfter()));
    policy.loss().maxDataLoss().ifPresent(builder::setMaxDataLoss);
    policy.loss().maxLagLastSeen().ifPresent(builder::setMaxLagLastSeen);
    if (policy.loss().fence() != LossPolicy.Fence.LEASE) {
      builder.setFence(ApiEnums.ACCEPTED_FENCE.write(policy.loss().fence()));
    }
    policy.lease().map(ValueMapper::write).ifPresent(builder::setLease);
    policy.isolationLimit().map(ValueMapper::write).ifPresent(builder::setIsolationLimit);
    return builder.build();
  }

  public static LossPolicy readLossInForce(dev.primacy.api.v1.Policy policy) {
    return readLoss(policy).withDefaultLimit(policy.getSynchronousStandbys());
  }

  private static LossPolicy readLoss(dev.primacy.api.v1.Policy policy) {
    return new LossPolicy(
        policy.hasMaxDataLoss() ? Optional.of(policy.getMaxDataLoss()) : Optional.empty(),
        policy.hasMaxLagLastSeen() ? Optional.of(policy.getMaxLagLastSeen()) : Optional.empty(),
        policy.hasFence()
            ? ApiEnums.ACCEPTED_FENCE.read(policy.getFence())
            : LossPolicy.Fence.LEASE);
  }

  public static Policy read(dev.primacy.api.v1.Policy policy) {
    return new Policy(
        policy.getSynchronousStandbys(),
        read(policy.getSynchronousFallback()),
        readLoss(policy),
        read(policy.getTimes()),
        policy.hasLease() ? Optional.of(ValueMapper.read(policy.getLease())) : Optional.empty(),
        new Policy.Budget(
            policy.getBudget().getMaxInARow(),
            ValueMapper.read(policy.getBudget().getResetAfter())),
        policy.hasIsolationLimit()
            ? Optional.of(ValueMapper.read(policy.getIsolationLimit()))
            : Optional.empty(),
        policy.getRemoteApply(),
        policy.getOtherZone(),
        read(policy.getFailoverWhenDegraded()),
        read(policy.getFailoverAnalyze()));
  }

  private static dev.primacy.api.v1.AsyncFallbackPolicy.Builder write(
      AsyncFallbackPolicy fallback) {
    var builder = dev.primacy.api.v1.AsyncFallbackPolicy.newBuilder();
    return switch (fallback) {
      case AsyncFallbackPolicy.Never _ ->
          builder.setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_NEVER);
      case AsyncFallbackPolicy.After(Duration limit) ->
          builder
              .setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_AFTER)
              .setAfter(ValueMapper.write(limit));
      case AsyncFallbackPolicy.BySize _ ->
          builder.setMode(AsyncFallbackMode.ASYNC_FALLBACK_MODE_BY_SIZE);
    };
  }

  private static AsyncFallbackPolicy read(dev.primacy.api.v1.AsyncFallbackPolicy message) {
    AsyncFallbackPolicy fallback =
        switch (message.getMode()) {
          case ASYNC_FALLBACK_MODE_NEVER -> new AsyncFallbackPolicy.Never();
          case ASYNC_FALLBACK_MODE_AFTER ->
              new AsyncFallbackPolicy.After(ValueMapper.read(message.getAfter()));
          case ASYNC_FALLBACK_MODE_BY_SIZE -> new AsyncFallbackPolicy.BySize();
          case ASYNC_FALLBACK_MODE_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("unknown kind of fallback");
        };
    ValueMapper.requireFullyRead(message, write(fallback).build());
    return fallback;
  }

  private static dev.primacy.api.v1.Policy.Times write(Policy.Times times) {
    return dev.primacy.api.v1.Policy.Times.newBuilder()
        .setFailoverDelay(ValueMapper.write(times.failoverDelay()))
        .setGrace(ValueMapper.write(times.responseTimeout()))
        .setDrop(ValueMapper.write(times.syncStandbyTimeout()))
        .setStuck(ValueMapper.write(times.progressTimeout()))
        .setCaughtUpBytes(times.caughtUpBytes())
        .build();
  }

  private static Policy.Times read(dev.primacy.api.v1.Policy.Times times) {
    return new Policy.Times(
        ValueMapper.read(times.getFailoverDelay()),
        ValueMapper.read(times.getGrace()),
        ValueMapper.read(times.getDrop()),
        ValueMapper.read(times.getStuck()),
        times.getCaughtUpBytes());
  }

  private static Switch write(boolean isOn) {
    return isOn ? Switch.SWITCH_ON : Switch.SWITCH_OFF;
  }

  private static boolean read(Switch value) {
    return switch (value) {
      case SWITCH_ON -> true;
      case SWITCH_OFF -> false;
      case UNRECOGNIZED -> throw new IllegalArgumentException("a switch is neither on nor off");
    };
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
    if (postgres.prewarmMaxRate() != PREWARM_MAX_RATE.defaultValue()) {
      builder.setPrewarmMaxRate(postgres.prewarmMaxRate());
    }
    SettingsByRole byRole = postgres.byRole();
    return builder
        .addAllParametersPrimary(write(byRole.parametersPrimary()))
        .addAllParametersStandby(write(byRole.parametersStandby()))
        .addAllHbaPrimary(byRole.hbaPrimary())
        .addAllHbaStandby(byRole.hbaStandby())
        .addAllIdentPrimary(byRole.identPrimary())
        .addAllIdentStandby(byRole.identStandby())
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
            : PREWARM_MAX_RATE.defaultValue(),
        new SettingsByRole(
            read(postgres.getParametersPrimaryList()),
            read(postgres.getParametersStandbyList()),
            postgres.getHbaPrimaryList(),
            postgres.getHbaStandbyList(),
            postgres.getIdentPrimaryList(),
            postgres.getIdentStandbyList()));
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
