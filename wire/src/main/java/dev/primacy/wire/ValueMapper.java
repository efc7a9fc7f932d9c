package dev.primacy.wire;

import com.google.protobuf.Message;
import dev.primacy.api.v1.Generation;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.Optional;

/**
 * Converts WAL positions, durability rules, leases and the settings of nodes to protobuf and back,
 * for the API and for the Raft log. Reading a value that this build does not know throws {@link
 * IllegalArgumentException}.
 */
public final class ValueMapper {
  private ValueMapper() {}

  public static dev.primacy.api.v1.Timeline write(Timeline timeline) {
    return dev.primacy.api.v1.Timeline.newBuilder()
        .setNumber(timeline.number())
        .setId(timeline.id())
        .build();
  }

  public static Timeline read(dev.primacy.api.v1.Timeline timeline) {
    return new Timeline(timeline.getNumber(), timeline.getId());
  }

  public static dev.primacy.api.v1.Position write(Position position) {
    return dev.primacy.api.v1.Position.newBuilder()
        .setTimeline(write(position.timeline()))
        .setLsn(position.lsn().toString())
        .build();
  }

  public static Position read(dev.primacy.api.v1.Position position) {
    return new Position(read(position.getTimeline()), Lsn.parse(position.getLsn()));
  }

  public static dev.primacy.api.v1.OrderedTimeline write(OrderedTimeline ordered) {
    return dev.primacy.api.v1.OrderedTimeline.newBuilder()
        .setTimeline(write(ordered.timeline()))
        .setFork(write(ordered.fork()))
        .build();
  }

  public static OrderedTimeline read(dev.primacy.api.v1.OrderedTimeline ordered) {
    return new OrderedTimeline(read(ordered.getTimeline()), read(ordered.getFork()));
  }

  public static dev.primacy.api.v1.Lineage write(Lineage lineage) {
    var builder = dev.primacy.api.v1.Lineage.newBuilder().setCurrent(write(lineage.current()));
    lineage.branches().forEach(branch -> builder.addBranches(write(branch)));
    return builder.build();
  }

  public static Lineage read(dev.primacy.api.v1.Lineage lineage) {
    return new Lineage(
        lineage.getBranchesList().stream().map(ValueMapper::read).toList(),
        read(lineage.getCurrent()));
  }

  public static dev.primacy.api.v1.SyncStandbyGrant write(SyncStandbyGrant grant) {
    return dev.primacy.api.v1.SyncStandbyGrant.newBuilder()
        .setNode(grant.node().name())
        .setNumber(grant.number())
        .build();
  }

  public static SyncStandbyGrant read(dev.primacy.api.v1.SyncStandbyGrant grant) {
    return new SyncStandbyGrant(new NodeId(grant.getNode()), grant.getNumber());
  }

  public static dev.primacy.api.v1.DurabilityRule write(DurabilityRule rule) {
    var builder = dev.primacy.api.v1.DurabilityRule.newBuilder().setRequired(rule.required());
    rule.syncStandbys().forEach(grant -> builder.addSyncStandbys(write(grant)));
    return builder.build();
  }

  public static DurabilityRule read(dev.primacy.api.v1.DurabilityRule rule) {
    return new DurabilityRule(
        rule.getSyncStandbysList().stream().map(ValueMapper::read).toList(), rule.getRequired());
  }

  public static Generation write(RecoveryGeneration generation) {
    return Generation.newBuilder()
        .setNumber(generation.number())
        .setNonce(generation.draw())
        .build();
  }

  public static RecoveryGeneration read(Generation generation) {
    return new RecoveryGeneration(generation.getNumber(), generation.getNonce());
  }

  public static dev.primacy.api.v1.NodeSettings write(NodeSettings settings) {
    var builder =
        dev.primacy.api.v1.NodeSettings.newBuilder()
            .setAddress(settings.address())
            .setReplicationAddress(settings.replicationAddress())
            .setAcknowledge(settings.acknowledge())
            .setReads(settings.reads())
            .setCloneSource(settings.cloneSource())
            .setPromotion(ApiEnums.PROMOTION_PRIORITY.write(settings.promotion()))
            .setZone(settings.zone());
    settings.upstream().ifPresent(node -> builder.setUpstream(node.name()));
    return builder.build();
  }

  public static NodeSettings read(dev.primacy.api.v1.NodeSettings settings) {
    return new NodeSettings(
        settings.getAddress(),
        settings.getReplicationAddress(),
        settings.getAcknowledge(),
        settings.getReads(),
        settings.hasUpstream() ? Optional.of(new NodeId(settings.getUpstream())) : Optional.empty(),
        settings.getCloneSource(),
        ApiEnums.PROMOTION_PRIORITY.read(settings.getPromotion()),
        settings.getZone());
  }

  public static dev.primacy.api.v1.Policy.LeaseTerms write(LeaseTerms terms) {
    var builder = dev.primacy.api.v1.Policy.LeaseTerms.newBuilder();
    terms.watchdog().map(ValueMapper::write).ifPresent(builder::setWatchdog);
    return builder
        .setNeedsWatchdog(terms.needsWatchdog())
        .setLength(write(terms.length()))
        .setMargin(write(terms.margin()))
        .build();
  }

  public static LeaseTerms read(dev.primacy.api.v1.Policy.LeaseTerms terms) {
    return new LeaseTerms(
        read(terms.getLength()),
        read(terms.getMargin()),
        terms.getNeedsWatchdog(),
        terms.hasWatchdog() ? Optional.of(read(terms.getWatchdog())) : Optional.empty());
  }

  static com.google.protobuf.Duration write(Duration duration) {
    return com.google.protobuf.Duration.newBuilder()
        .setSeconds(duration.getSeconds())
        .setNanos(duration.getNano())
        .build();
  }

  static Duration read(com.google.protobuf.Duration duration) {
    try {
      // Deadlines are counted in nanoseconds, so the duration must fit into them.
      return Duration.ofNanos(
          Duration.ofSeconds(duration.getSeconds(), duration.getNanos()).toNanos());
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException("a duration is too long", e);
    }
  }

  /**
   * Refuses a message with a field that its kind does not have in this build. If one manager
   * dropped the field and another kept it, their states would diverge.
   */
  static void requireFullyRead(Message message, Message writtenAgain) {
    if (!message.equals(writtenAgain)) {
      throw new IllegalArgumentException(
          message.getDescriptorForType().getName() + " has fields that do not fit its kind");
    }
  }
}
