package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Lsn;
import dev.primacy.log.v1.CommandProto;
import dev.primacy.log.v1.StateProto;
import dev.primacy.wire.ValueMapper;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts the values of adoption and release to protobuf and back. */
final class AdoptionCodec {
  private AdoptionCodec() {}

  static StateProto.Adoption write(Adoption request) {
    return StateProto.Adoption.newBuilder()
        .setPrimary(request.primary().name())
        .setSystemId(request.systemId())
        .setTimeline(ValueMapper.write(request.timeline()))
        .setToken(request.token())
        .addAllStandbys(toNames(request.standbys()))
        .addAllDiscarded(toNames(request.discarded()))
        .setRequestedBy(request.requestedBy())
        .setStandbyCluster(request.standbyCluster())
        .build();
  }

  static Adoption read(StateProto.Adoption request) {
    return new Adoption(
        new NodeId(request.getPrimary()),
        request.getSystemId(),
        ValueMapper.read(request.getTimeline()),
        request.getToken(),
        toNodeIds(request.getStandbysList()),
        toNodeIds(request.getDiscardedList()),
        request.getRequestedBy(),
        request.getStandbyCluster());
  }

  static CommandProto.Adopted write(ReplicatedCommand.Adopted adopted) {
    return CommandProto.Adopted.newBuilder()
        .setLineage(ValueMapper.write(adopted.lineage()))
        .setFlushed(adopted.flushed().value())
        .addAllSyncStandbys(toNames(adopted.syncStandbys()))
        .addAllEmpty(toNames(adopted.empty()))
        .setTakenTimeline(adopted.takenTimeline())
        .build();
  }

  static ReplicatedCommand read(CommandProto.Adopted adopted) {
    return new ReplicatedCommand.Adopted(
        ValueMapper.read(adopted.getLineage()),
        new Lsn(adopted.getFlushed()),
        toNodeIds(adopted.getSyncStandbysList()),
        toNodeIds(adopted.getEmptyList()),
        adopted.getTakenTimeline());
  }

  static StateProto.Operation.Observing write(Operation.Observing observing) {
    var builder = StateProto.Operation.Observing.newBuilder();
    observing.primary().map(NodeId::name).ifPresent(builder::setPrimary);
    return builder.build();
  }

  static Operation.Observing read(StateProto.Operation.Observing observing) {
    return new Operation.Observing(
        observing.hasPrimary()
            ? Optional.of(new NodeId(observing.getPrimary()))
            : Optional.empty());
  }

  static StateProto.Node.Observed write(Node.Observed observed) {
    var builder = StateProto.Node.Observed.newBuilder();
    observed.token().ifPresent(builder::setToken);
    return builder.build();
  }

  static Node.Observed read(StateProto.Node.Observed observed) {
    return new Node.Observed(
        observed.hasToken() ? OptionalLong.of(observed.getToken()) : OptionalLong.empty());
  }

  private static List<String> toNames(List<NodeId> nodes) {
    return nodes.stream().map(NodeId::name).toList();
  }

  private static List<NodeId> toNodeIds(List<String> names) {
    return names.stream().map(NodeId::new).toList();
  }
}
