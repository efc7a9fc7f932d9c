package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.ForcedFailover;
import dev.primacy.core.cluster.ForcedFailover.Accepted;
import dev.primacy.core.cluster.Loss;
import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.RecordedOrder;
import dev.primacy.core.cluster.Switchover;
import dev.primacy.log.v1.DomainProto;
import dev.primacy.log.v1.StateProto;
import java.util.Optional;

/**
 * Converts operators' orders, and the measured loss after a forced failover, to protobuf and back.
 */
final class OperatorOrderCodec {

  private OperatorOrderCodec() {}

  static DomainProto.Switchover write(Switchover order) {
    return DomainProto.Switchover.newBuilder()
        .setFrom(order.from().name())
        .setTo(order.to().name())
        .setRequestedBy(order.requestedBy())
        .build();
  }

  static Switchover read(DomainProto.Switchover order) {
    return new Switchover(
        new NodeId(order.getFrom()), new NodeId(order.getTo()), order.getRequestedBy());
  }

  static DomainProto.ForcedFailover write(ForcedFailover order) {
    DomainProto.ForcedFailover.Builder builder =
        DomainProto.ForcedFailover.newBuilder()
            .setEpoch(order.epoch().number())
            .setFrom(order.from().name())
            .setTo(order.to().name())
            .setFromIsDown(order.fromIsDown())
            .setRequestedBy(order.requestedBy());
    order
        .accepted()
        .ifPresent(accepted -> {
          builder.getAcceptedBuilder().setBytes(accepted.bytes());
          accepted
              .seen()
              .map(PositionCodec::write)
              .ifPresent(builder.getAcceptedBuilder()::setSeen);
        });
    return builder.build();
  }

  static ForcedFailover read(DomainProto.ForcedFailover order) {
    return new ForcedFailover(
        new Epoch(order.getEpoch()),
        new NodeId(order.getFrom()),
        new NodeId(order.getTo()),
        order.getFromIsDown(),
        order.hasAccepted() ? Optional.of(read(order.getAccepted())) : Optional.empty(),
        order.getRequestedBy());
  }

  private static Accepted read(DomainProto.ForcedFailover.Accepted accepted) {
    return new Accepted(
        accepted.getBytes(),
        accepted.hasSeen()
            ? Optional.of(PositionCodec.read(accepted.getSeen()))
            : Optional.empty());
  }

  static DomainProto.Loss write(Loss loss) {
    DomainProto.Loss.Builder builder =
        DomainProto.Loss.newBuilder()
            .setPrimary(loss.primary().name())
            .setTimeline(PositionCodec.write(loss.timeline()))
            .setSyncStandbyGrant(loss.grant())
            .setKept(loss.kept().value());
    loss.bytes().ifPresent(builder::setBytes);
    return builder.build();
  }

  static Loss read(DomainProto.Loss loss) {
    return new Loss(
        new NodeId(loss.getPrimary()),
        PositionCodec.read(loss.getTimeline()),
        loss.getSyncStandbyGrant(),
        new Lsn(loss.getKept()),
        loss.hasBytes() ? Optional.of(loss.getBytes()) : Optional.empty());
  }

  static StateProto.RecordedOrder write(RecordedOrder order) {
    return StateProto.RecordedOrder.newBuilder()
        .setAtMillis(order.atMillis())
        .setCluster(order.cluster())
        .setBy(order.by())
        .setOrder(order.order())
        .setAnswer(order.answer())
        .build();
  }

  static RecordedOrder read(StateProto.RecordedOrder order) {
    return new RecordedOrder(
        order.getAtMillis(),
        order.getCluster(),
        order.getBy(),
        order.getOrder(),
        order.getAnswer());
  }
}
