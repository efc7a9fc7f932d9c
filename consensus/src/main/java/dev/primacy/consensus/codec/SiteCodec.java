package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.SitePromotions;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Lsn;
import dev.primacy.log.v1.CommandProto;
import dev.primacy.log.v1.StateProto;
import dev.primacy.wire.SiteMapper;
import dev.primacy.wire.ValueMapper;
import java.util.Optional;

/** Converts the commands and the state of a standby cluster to protobuf and back. */
final class SiteCodec {
  private SiteCodec() {}

  static StateProto.Operation.Following write(Operation.Following following) {
    var builder = StateProto.Operation.Following.newBuilder().setId(following.id());
    following.leader().map(NodeId::name).ifPresent(builder::setLeader);
    following.handover().map(SiteMapper::write).ifPresent(builder::setHandover);
    following.drill().map(SiteMapper::write).ifPresent(builder::setDrill);
    following.acceptedForks().forEach(fork -> builder.addAcceptedForks(fork.value()));
    return builder.build();
  }

  static Operation.Following read(StateProto.Operation.Following following) {
    return new Operation.Following(
        following.getId(),
        following.hasLeader() ? Optional.of(new NodeId(following.getLeader())) : Optional.empty(),
        following.hasHandover()
            ? Optional.of(SiteMapper.read(following.getHandover()))
            : Optional.empty(),
        following.getAcceptedForksList().stream().map(Lsn::new).toList(),
        following.hasDrill()
            ? Optional.of(SiteMapper.read(following.getDrill()))
            : Optional.empty());
  }

  static StateProto.SitePromotions write(SitePromotions promotions) {
    return StateProto.SitePromotions.newBuilder()
        .setOwn(ValueMapper.write(promotions.own()))
        .setUnderWay(promotions.underWay())
        .setWasServing(promotions.wasServing())
        .setOther(ValueMapper.write(promotions.other()))
        .build();
  }

  static SitePromotions read(StateProto.SitePromotions promotions) {
    return new SitePromotions(
        ValueMapper.read(promotions.getOwn()),
        promotions.getUnderWay(),
        ValueMapper.read(promotions.getOther()),
        promotions.getWasServing());
  }

  static CommandProto.SiteCommand write(ReplicatedCommand.SiteCommand command) {
    var builder = CommandProto.SiteCommand.newBuilder();
    switch (command) {
      case ReplicatedCommand.FollowSource(var forks) ->
          builder
              .getFollowSourceBuilder()
              .addAllAcceptedForks(forks.stream().map(Lsn::value).toList());
      case ReplicatedCommand.BeginDrill(var drill) ->
          builder.setBeginDrill(SiteMapper.write(drill));
      case ReplicatedCommand.EndDrill _ -> builder.setEndDrill(true);
      case ReplicatedCommand.HandOver(var end) -> builder.setHandOver(end.value());
      case ReplicatedCommand.ChooseStandbyLeader(var node, long systemId) ->
          builder.getChooseStandbyLeaderBuilder().setNode(node.name()).setSystemId(systemId);
      case ReplicatedCommand.CompleteRebuild(var node) -> builder.setCompleteRebuild(node.name());
      case ReplicatedCommand.StepDown(var epoch, var successor, boolean wasServing) ->
          builder
              .getStepDownBuilder()
              .setEpoch(epoch.number())
              .setSuccessor(ValueMapper.write(successor))
              .setWasServing(wasServing);
      case ReplicatedCommand.TakeWritesBack(var epoch, int taken) ->
          builder.getTakeWritesBackBuilder().setEpoch(epoch.number()).setTakenTimeline(taken);
      case ReplicatedCommand.PromoteSite c ->
          builder
              .getPromoteSiteBuilder()
              .setEpoch(c.epoch().number())
              .setPreferred(c.preferred().name())
              .setLineage(ValueMapper.write(c.lineage()))
              .setEnd(c.end().value())
              .setTakenTimeline(c.takenTimeline())
              .setHandedOver(c.handedOver())
              .setBesidePrimary(c.besidePrimary());
    }
    return builder.build();
  }

  static ReplicatedCommand read(CommandProto.SiteCommand command) {
    return switch (command.getKindCase()) {
      case FOLLOW_SOURCE ->
          new ReplicatedCommand.FollowSource(
              command.getFollowSource().getAcceptedForksList().stream().map(Lsn::new).toList());
      case BEGIN_DRILL ->
          new ReplicatedCommand.BeginDrill(SiteMapper.read(command.getBeginDrill()));
      case END_DRILL -> new ReplicatedCommand.EndDrill();
      case HAND_OVER -> new ReplicatedCommand.HandOver(new Lsn(command.getHandOver()));
      case CHOOSE_STANDBY_LEADER ->
          new ReplicatedCommand.ChooseStandbyLeader(
              new NodeId(command.getChooseStandbyLeader().getNode()),
              command.getChooseStandbyLeader().getSystemId());
      case COMPLETE_REBUILD ->
          new ReplicatedCommand.CompleteRebuild(new NodeId(command.getCompleteRebuild()));
      case STEP_DOWN ->
          new ReplicatedCommand.StepDown(
              new Epoch(command.getStepDown().getEpoch()),
              ValueMapper.read(command.getStepDown().getSuccessor()),
              command.getStepDown().getWasServing());
      case TAKE_WRITES_BACK ->
          new ReplicatedCommand.TakeWritesBack(
              new Epoch(command.getTakeWritesBack().getEpoch()),
              command.getTakeWritesBack().getTakenTimeline());
      case PROMOTE_SITE -> read(command.getPromoteSite());
      case KIND_NOT_SET -> throw new IllegalArgumentException("unknown kind of command");
    };
  }

  private static ReplicatedCommand read(CommandProto.SiteCommand.PromoteSite c) {
    return new ReplicatedCommand.PromoteSite(
        new Epoch(c.getEpoch()),
        new NodeId(c.getPreferred()),
        ValueMapper.read(c.getLineage()),
        new Lsn(c.getEnd()),
        c.getTakenTimeline(),
        c.getHandedOver(),
        c.getBesidePrimary());
  }
}
