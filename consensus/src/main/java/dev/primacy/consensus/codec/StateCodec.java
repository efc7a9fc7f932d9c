package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Nodes;
import dev.primacy.core.cluster.Operation;
import dev.primacy.core.cluster.OperationRecord;
import dev.primacy.core.cluster.PrimaryChoice;
import dev.primacy.core.cluster.RecoveryGeneration;
import dev.primacy.core.cluster.Reign;
import dev.primacy.core.cluster.Switchover;
import dev.primacy.log.v1.StateProto;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts the state of all clusters to protobuf and back, for snapshots and for the state's hash.
 */
final class StateCodec {

  private StateCodec() {}

  static StateProto.AllClusters write(AllClusters states) {
    StateProto.AllClusters.Builder builder =
        StateProto.AllClusters.newBuilder().setFeatureLevel(states.featureLevel());
    states.byId().values().forEach(state -> builder.addClusters(write(state)));
    states.orders().forEach(order -> builder.addOrders(OperatorOrderCodec.write(order)));
    return builder.build();
  }

  static AllClusters read(StateProto.AllClusters states) {
    TreeMap<ClusterId, ClusterState> byId = new TreeMap<>();
    for (StateProto.ClusterState written : states.getClustersList()) {
      ClusterState state = read(written);
      byId.put(state.id(), state);
    }
    return new AllClusters(
        byId,
        states.getFeatureLevel(),
        states.getOrdersList().stream().map(OperatorOrderCodec::read).toList());
  }

  static StateProto.ClusterState write(ClusterState state) {
    StateProto.ClusterState.Builder builder =
        StateProto.ClusterState.newBuilder()
            .setId(state.id().name())
            .setEpoch(state.epoch().number())
            .setOperation(write(state.operation()))
            .setLastGrant(state.lastGrant())
            .setFailovers(state.failovers())
            .setCrashes(state.crashes())
            .setPolicy(SettingsCodec.write(state.policy()))
            .setLabels(SettingsCodec.write(state.labels()))
            .setRevision(state.revision());
    state.systemId().ifPresent(builder::setSystemId);
    if (!state.generation().equals(RecoveryGeneration.FIRST)) {
      builder.setGeneration(write(state.generation()));
    }
    state.reigns().forEach(reign -> builder.addReigns(write(reign)));
    state.nodes().byId().forEach((id, node) -> builder.addNodes(write(id, node)));
    state.history().forEach(record -> builder.addHistory(write(record)));
    return builder.build();
  }

  static ClusterState read(StateProto.ClusterState state) {
    return new ClusterState(
        new ClusterId(state.getId()),
        read(state.getGeneration()),
        state.hasSystemId() ? OptionalLong.of(state.getSystemId()) : OptionalLong.empty(),
        new Epoch(state.getEpoch()),
        read(state.getOperation()),
        state.getReignsList().stream().map(StateCodec::read).toList(),
        nodes(state),
        state.getLastGrant(),
        state.getFailovers(),
        state.getCrashes(),
        SettingsCodec.read(state.getPolicy()),
        SettingsCodec.read(state.getLabels()),
        state.getHistoryList().stream().map(StateCodec::read).toList(),
        state.getRevision());
  }

  static StateProto.Generation write(RecoveryGeneration generation) {
    return StateProto.Generation.newBuilder()
        .setNumber(generation.number())
        .setDraw(generation.draw())
        .build();
  }

  static RecoveryGeneration read(StateProto.Generation generation) {
    return new RecoveryGeneration(generation.getNumber(), generation.getDraw());
  }

  private static StateProto.Operation write(Operation operation) {
    StateProto.Operation.Builder builder = StateProto.Operation.newBuilder();
    switch (operation) {
      case Operation.Created _ ->
          builder.setCreated(StateProto.Operation.Created.getDefaultInstance());
      case Operation.Bootstrapping _ ->
          builder.setBootstrapping(StateProto.Operation.Bootstrapping.getDefaultInstance());
      case Operation.Steady _ ->
          builder.setSteady(StateProto.Operation.Steady.getDefaultInstance());
      case Operation.PreparingSwitchover(Switchover order, long index) ->
          builder.setPreparingSwitchover(
              StateProto.Operation.PreparingSwitchover.newBuilder()
                  .setOrder(OperatorOrderCodec.write(order))
                  .setIndex(index));
      case Operation.StoppingPrimary(Switchover order, long index) ->
          builder.setStoppingPrimary(
              StateProto.Operation.StoppingPrimary.newBuilder()
                  .setOrder(OperatorOrderCodec.write(order))
                  .setIndex(index));
      case Operation.ChoosingPrimary begun -> builder.setChoosingPrimary(write(begun));
      case Operation.Promoting(PrimaryChoice choice, long index) ->
          builder.setPromoting(
              StateProto.Operation.Promoting.newBuilder()
                  .setChoice(EvidenceCodec.write(choice))
                  .setIndex(index));
    }
    return builder.build();
  }

  private static StateProto.Operation.ChoosingPrimary write(Operation.ChoosingPrimary begun) {
    StateProto.Operation.ChoosingPrimary.Builder builder =
        StateProto.Operation.ChoosingPrimary.newBuilder()
            .setCause(EvidenceCodec.write(begun.cause()))
            .setIndex(begun.index());
    begun.preferred().ifPresent(node -> builder.setPreferred(node.name()));
    begun.forced().map(OperatorOrderCodec::write).ifPresent(builder::setForced);
    return builder.build();
  }

  private static Operation read(StateProto.Operation operation) {
    return switch (operation.getKindCase()) {
      case CREATED -> new Operation.Created();
      case BOOTSTRAPPING -> new Operation.Bootstrapping();
      case STEADY -> new Operation.Steady();
      case PREPARING_SWITCHOVER ->
          new Operation.PreparingSwitchover(
              OperatorOrderCodec.read(operation.getPreparingSwitchover().getOrder()),
              operation.getPreparingSwitchover().getIndex());
      case STOPPING_PRIMARY ->
          new Operation.StoppingPrimary(
              OperatorOrderCodec.read(operation.getStoppingPrimary().getOrder()),
              operation.getStoppingPrimary().getIndex());
      case CHOOSING_PRIMARY -> read(operation.getChoosingPrimary());
      case PROMOTING ->
          new Operation.Promoting(
              EvidenceCodec.read(operation.getPromoting().getChoice()),
              operation.getPromoting().getIndex());
      case KIND_NOT_SET -> throw UnknownValues.kind("an operation");
    };
  }

  private static Operation read(StateProto.Operation.ChoosingPrimary begun) {
    return new Operation.ChoosingPrimary(
        EvidenceCodec.read(begun.getCause()),
        begun.getIndex(),
        begun.hasPreferred() ? Optional.of(new NodeId(begun.getPreferred())) : Optional.empty(),
        begun.hasForced()
            ? Optional.of(OperatorOrderCodec.read(begun.getForced()))
            : Optional.empty());
  }

  private static StateProto.Reign write(Reign reign) {
    StateProto.Reign.Builder builder =
        StateProto.Reign.newBuilder()
            .setEpoch(reign.epoch().number())
            .setPrimary(reign.primary().name())
            .setOrigin(LogEnums.ORIGIN.write(reign.origin()))
            .setDecision(reign.decision())
            .setTimeline(PositionCodec.write(reign.timeline()))
            .setSyncStandbyGrant(reign.grant())
            .setStart(PositionCodec.write(reign.start()))
            .setLineage(PositionCodec.write(reign.lineage()))
            .setFenced(reign.fenced());
    reign.rules().forEach(rule -> builder.addRules(PositionCodec.write(rule)));
    return builder.build();
  }

  private static Reign read(StateProto.Reign reign) {
    return new Reign(
        new Epoch(reign.getEpoch()),
        new NodeId(reign.getPrimary()),
        LogEnums.ORIGIN.read(reign.getOrigin()),
        reign.getDecision(),
        PositionCodec.read(reign.getTimeline()),
        reign.getSyncStandbyGrant(),
        PositionCodec.read(reign.getStart()),
        PositionCodec.read(reign.getLineage()),
        reign.getRulesList().stream().map(PositionCodec::read).toList(),
        reign.getFenced());
  }

  private static StateProto.Node write(NodeId id, Node node) {
    StateProto.Node.Builder builder =
        StateProto.Node.newBuilder()
            .setId(id.name())
            .setSettings(SettingsCodec.write(node.settings()))
            .setEnrolled(node.enrolled());
    node.grant().ifPresent(grant -> builder.setSyncStandbyGrant(PositionCodec.write(grant)));
    node.rebuild()
        .ifPresent(rebuild ->
            builder.setRebuild(
                StateProto.Node.Rebuild.newBuilder()
                    .setOrder(rebuild.order())
                    .setReason(LogEnums.REBUILD_REASON.write(rebuild.reason()))
                    .setVoidsData(rebuild.voidsData())));
    return builder.build();
  }

  private static Nodes nodes(StateProto.ClusterState state) {
    TreeMap<NodeId, Node> nodes = new TreeMap<>();
    state.getNodesList().forEach(node -> nodes.put(new NodeId(node.getId()), read(node)));
    return new Nodes(nodes);
  }

  private static Node read(StateProto.Node node) {
    return new Node(
        SettingsCodec.read(node.getSettings()),
        node.getEnrolled(),
        node.hasSyncStandbyGrant()
            ? Optional.of(PositionCodec.read(node.getSyncStandbyGrant()))
            : Optional.empty(),
        node.hasRebuild()
            ? Optional.of(
                new Node.Rebuild(
                    node.getRebuild().getOrder(),
                    LogEnums.REBUILD_REASON.read(node.getRebuild().getReason()),
                    node.getRebuild().getVoidsData()))
            : Optional.empty());
  }

  private static StateProto.OperationRecord write(OperationRecord record) {
    StateProto.OperationRecord.Builder builder =
        StateProto.OperationRecord.newBuilder()
            .setId(record.id())
            .setEpoch(record.epoch().number())
            .setCause(EvidenceCodec.write(record.cause()))
            .setBegunAtMillis(record.begunAtMillis())
            .setOutcome(LogEnums.OUTCOME.write(record.outcome()))
            .setConfirmedAtMillis(record.confirmedAtMillis());
    record.choice().ifPresent(choice -> builder.setChoice(EvidenceCodec.write(choice)));
    record.planned().ifPresent(order -> builder.setPlanned(OperatorOrderCodec.write(order)));
    record.problem().map(OperationProblemCodec::write).ifPresent(builder::setProblem);
    record.forced().map(OperatorOrderCodec::write).ifPresent(builder::setForced);
    record.losses().forEach(loss -> builder.addLosses(OperatorOrderCodec.write(loss)));
    record.phaseTimes().forEach(mark -> builder.addPhaseTimes(EvidenceCodec.write(mark)));
    return builder.build();
  }

  private static OperationRecord read(StateProto.OperationRecord record) {
    return new OperationRecord(
        record.getId(),
        new Epoch(record.getEpoch()),
        EvidenceCodec.read(record.getCause()),
        record.hasPlanned()
            ? Optional.of(OperatorOrderCodec.read(record.getPlanned()))
            : Optional.empty(),
        record.getBegunAtMillis(),
        record.hasChoice() ? Optional.of(EvidenceCodec.read(record.getChoice())) : Optional.empty(),
        LogEnums.OUTCOME.read(record.getOutcome()),
        record.getConfirmedAtMillis(),
        record.getPhaseTimesList().stream().map(EvidenceCodec::read).toList(),
        record.hasProblem()
            ? Optional.of(OperationProblemCodec.read(record.getProblem()))
            : Optional.empty(),
        record.hasForced()
            ? Optional.of(OperatorOrderCodec.read(record.getForced()))
            : Optional.empty(),
        record.getLossesList().stream().map(OperatorOrderCodec::read).toList());
  }
}
