package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.AsyncFallbackPolicy;
import dev.primacy.core.cluster.ClusterLabels;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.NodeSettings;
import dev.primacy.core.cluster.Policy;
import dev.primacy.log.v1.DomainProto;
import dev.primacy.log.v1.StateProto;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Converts the settings of operators and hosts to protobuf and back: policies, node settings and
 * labels.
 */
final class SettingsCodec {

  private SettingsCodec() {}

  static DomainProto.Policy write(Policy policy) {
    DomainProto.Policy.Builder builder = DomainProto.Policy.newBuilder();
    policy
        .lease()
        .ifPresent(lease ->
            builder.setLease(
                DomainProto.Lease.newBuilder()
                    .setLengthNanos(lease.length().toNanos())
                    .setMarginNanos(lease.margin().toNanos())));
    policy.isolationLimit().map(Duration::toNanos).ifPresent(builder::setIsolationLimitNanos);
    return builder
        .setRequired(policy.required())
        .setAsyncFallback(write(policy.asyncFallback()))
        .setLossBoundBytes(policy.lossBoundBytes())
        .setAutomation(LogEnums.AUTOMATION.write(policy.automation()))
        .setTimes(write(policy.times()))
        .setBudget(
            DomainProto.Budget.newBuilder()
                .setFailovers(policy.budget().failovers())
                .setCalmNanos(policy.budget().calm().toNanos()))
        .build();
  }

  static Policy read(DomainProto.Policy policy) {
    return new Policy(
        policy.getRequired(),
        read(policy.getAsyncFallback()),
        policy.getLossBoundBytes(),
        LogEnums.AUTOMATION.read(policy.getAutomation()),
        read(policy.getTimes()),
        policy.hasLease() ? Optional.of(read(policy.getLease())) : Optional.empty(),
        new Policy.Budget(
            policy.getBudget().getFailovers(), Duration.ofNanos(policy.getBudget().getCalmNanos())),
        policy.hasIsolationLimitNanos()
            ? Optional.of(Duration.ofNanos(policy.getIsolationLimitNanos()))
            : Optional.empty());
  }

  private static Policy.Lease read(DomainProto.Lease lease) {
    return new Policy.Lease(
        Duration.ofNanos(lease.getLengthNanos()), Duration.ofNanos(lease.getMarginNanos()));
  }

  private static DomainProto.AsyncFallbackPolicy write(AsyncFallbackPolicy degrade) {
    DomainProto.AsyncFallbackPolicy.Builder builder = DomainProto.AsyncFallbackPolicy.newBuilder();
    switch (degrade) {
      case AsyncFallbackPolicy.Never _ ->
          builder.setNever(DomainProto.AsyncFallbackPolicy.Never.getDefaultInstance());
      case AsyncFallbackPolicy.After(Duration limit) -> builder.setAfterNanos(limit.toNanos());
      case AsyncFallbackPolicy.BySize _ ->
          builder.setBySize(DomainProto.AsyncFallbackPolicy.BySize.getDefaultInstance());
    }
    return builder.build();
  }

  private static AsyncFallbackPolicy read(DomainProto.AsyncFallbackPolicy degrade) {
    return switch (degrade.getKindCase()) {
      case NEVER -> new AsyncFallbackPolicy.Never();
      case AFTER_NANOS -> new AsyncFallbackPolicy.After(Duration.ofNanos(degrade.getAfterNanos()));
      case BY_SIZE -> new AsyncFallbackPolicy.BySize();
      case KIND_NOT_SET -> throw UnknownValues.kind("a degradation");
    };
  }

  private static DomainProto.Times write(Policy.Times times) {
    return DomainProto.Times.newBuilder()
        .setSilentNanos(times.silent().toNanos())
        .setGraceNanos(times.grace().toNanos())
        .setDropNanos(times.drop().toNanos())
        .setStuckNanos(times.stuck().toNanos())
        .setCaughtUpBytes(times.caughtUpBytes())
        .build();
  }

  private static Policy.Times read(DomainProto.Times times) {
    return new Policy.Times(
        Duration.ofNanos(times.getSilentNanos()),
        Duration.ofNanos(times.getGraceNanos()),
        Duration.ofNanos(times.getDropNanos()),
        Duration.ofNanos(times.getStuckNanos()),
        times.getCaughtUpBytes());
  }

  static DomainProto.NodeSettings write(NodeSettings settings) {
    DomainProto.NodeSettings.Builder builder =
        DomainProto.NodeSettings.newBuilder()
            .setAddress(settings.address())
            .setReplicationAddress(settings.replicationAddress())
            .setAcknowledge(settings.acknowledge())
            .setReads(settings.reads())
            .setCloneSource(settings.cloneSource())
            .setPromotion(LogEnums.PROMOTION_PRIORITY.write(settings.promotion()))
            .setZone(settings.zone());
    settings.upstream().ifPresent(node -> builder.setUpstream(node.name()));
    return builder.build();
  }

  static NodeSettings read(DomainProto.NodeSettings settings) {
    return new NodeSettings(
        settings.getAddress(),
        settings.getReplicationAddress(),
        settings.getAcknowledge(),
        settings.getReads(),
        settings.hasUpstream() ? Optional.of(new NodeId(settings.getUpstream())) : Optional.empty(),
        settings.getCloneSource(),
        LogEnums.PROMOTION_PRIORITY.read(settings.getPromotion()),
        settings.getZone());
  }

  static StateProto.Labels write(ClusterLabels labels) {
    StateProto.Labels.Builder builder = StateProto.Labels.newBuilder();
    labels
        .values()
        .forEach((key, value) ->
            builder.addValues(StateProto.Labels.Label.newBuilder().setKey(key).setValue(value)));
    labels.upstream().ifPresent(builder::setUpstream);
    return builder.build();
  }

  static ClusterLabels read(StateProto.Labels labels) {
    TreeMap<String, String> values = new TreeMap<>();
    labels.getValuesList().forEach(label -> values.put(label.getKey(), label.getValue()));
    return new ClusterLabels(
        values, labels.hasUpstream() ? Optional.of(labels.getUpstream()) : Optional.empty());
  }
}
