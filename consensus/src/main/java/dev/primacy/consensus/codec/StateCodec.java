package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.Nodes;
import dev.primacy.core.cluster.RecentFailovers;
import dev.primacy.core.cluster.SitePromotions;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.cluster.UsedTimelines;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Outages;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.log.v1.StateProto;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.EnumMapping;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.PauseMapper;
import dev.primacy.wire.RebuildMapper;
import dev.primacy.wire.RevocationMapper;
import dev.primacy.wire.ValueMapper;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts the state of all clusters to protobuf and back, for snapshots and for the state's hash.
 */
final class StateCodec {

  private static final EnumMapping<
          LoggedDurabilityRule.Stage, StateProto.LoggedDurabilityRule.Stage>
      STAGE =
          EnumMapping.of(
              LoggedDurabilityRule.Stage.class, StateProto.LoggedDurabilityRule.Stage.class);

  static final EnumMapping<TrackedItem.Kind, StateProto.TrackedItem.Kind> ITEM_KIND =
      EnumMapping.of(TrackedItem.Kind.class, StateProto.TrackedItem.Kind.class);

  private StateCodec() {}

  static StateProto.AllClusters write(AllClusters states) {
    var builder = StateProto.AllClusters.newBuilder().setFeatureLevel(states.featureLevel());
    states.byId().values().forEach(state -> builder.addClusters(write(state)));
    states
        .deleted()
        .forEach((id, last) ->
            builder
                .addDeletedBuilder()
                .setCluster(id.name())
                .setGeneration(ValueMapper.write(last.generation()))
                .setEpoch(last.epoch().number())
                .setRevision(last.revision()));
    states.requests().forEach(request -> builder.addRequests(OperationMapper.write(request)));
    states.revocations().forEach(each -> builder.addRevocations(RevocationMapper.write(each)));
    states
        .tracked()
        .forEach((id, items) ->
            builder
                .addTrackedBuilder()
                .setCluster(id.name())
                .addAllItems(items.all().stream().map(StateCodec::writeItem).toList()));
    states
        .outages()
        .forEach((id, outages) ->
            builder
                .addOutagesBuilder()
                .setCluster(id.name())
                .addAllOutages(outages.all().stream().map(OperationMapper::write).toList()));
    return builder.build();
  }

  static AllClusters read(StateProto.AllClusters states) {
    TreeMap<ClusterId, ClusterState> byId = new TreeMap<>();
    for (StateProto.ClusterState written : states.getClustersList()) {
      ClusterState state = read(written);
      byId.put(state.id(), state);
    }
    TreeMap<ClusterId, AllClusters.Tombstone> deleted = new TreeMap<>();
    for (StateProto.Tombstone last : states.getDeletedList()) {
      deleted.put(
          new ClusterId(last.getCluster()),
          new AllClusters.Tombstone(
              ValueMapper.read(last.getGeneration()),
              new Epoch(last.getEpoch()),
              last.getRevision()));
    }
    TreeMap<ClusterId, TrackedItems> tracked = new TreeMap<>();
    for (StateProto.TrackedItems each : states.getTrackedList()) {
      tracked.put(
          new ClusterId(each.getCluster()),
          new TrackedItems(each.getItemsList().stream().map(StateCodec::readItem).toList()));
    }
    TreeMap<ClusterId, Outages> outages = new TreeMap<>();
    for (StateProto.Outages each : states.getOutagesList()) {
      outages.put(
          new ClusterId(each.getCluster()),
          new Outages(each.getOutagesList().stream().map(OperationMapper::read).toList()));
    }
    return new AllClusters(
        byId,
        deleted,
        states.getFeatureLevel(),
        states.getRequestsList().stream().map(OperationMapper::read).toList(),
        states.getRevocationsList().stream().map(RevocationMapper::read).toList(),
        tracked,
        outages);
  }

  static StateProto.TrackedItem writeItem(TrackedItem item) {
    return StateProto.TrackedItem.newBuilder()
        .setKind(ITEM_KIND.write(item.kind()))
        .setName(item.name())
        .setTimeline(item.timeline())
        .setProblem(item.problem())
        .build();
  }

  static TrackedItem readItem(StateProto.TrackedItem item) {
    return new TrackedItem(
        ITEM_KIND.read(item.getKind()), item.getName(), item.getTimeline(), item.getProblem());
  }

  static StateProto.ClusterState write(ClusterState state) {
    var builder =
        StateProto.ClusterState.newBuilder()
            .setId(state.id().name())
            .setEpoch(state.epoch().number())
            .setOperation(write(state.operation()))
            .setLastGrant(state.lastGrant())
            .setLastTimeline(state.timelines().last())
            .addAllOrderedTimelines(
                state.timelines().ordered().stream().map(ValueMapper::write).toList())
            .setFailovers(state.failovers().count())
            .setCrashes(state.failovers().crashes())
            .setAdoptedAt(state.adoptedAt())
            .addAllPauses(PauseMapper.write(state.pauses()))
            .setResumedAt(state.pauses().resumedAt())
            .setConfiguration(ConfigurationMapper.write(state.configuration()))
            .setRevision(state.revision());
    state.systemId().ifPresent(builder::setSystemId);
    if (!state.sitePromotions().equals(SitePromotions.NONE)) {
      builder.setSitePromotions(SiteCodec.write(state.sitePromotions()));
    }
    if (!state.generation().equals(RecoveryGeneration.FIRST)) {
      builder.setGeneration(ValueMapper.write(state.generation()));
    }
    state.primaryEpochs().forEach(primaryEpoch -> builder.addPrimaryEpochs(write(primaryEpoch)));
    state.nodes().byId().forEach((id, node) -> builder.addNodes(write(id, node)));
    state.history().forEach(record -> builder.addHistory(OperationMapper.write(record)));
    state.rebuilds().history().forEach(entry -> builder.addRebuilds(RebuildMapper.write(entry)));
    state.rebuilds().discardAllowed().forEach(node -> builder.addDiscardAllowed(node.name()));
    return builder.build();
  }

  static ClusterState read(StateProto.ClusterState state) {
    return new ClusterState(
        new ClusterId(state.getId()),
        ValueMapper.read(state.getGeneration()),
        state.hasSystemId() ? OptionalLong.of(state.getSystemId()) : OptionalLong.empty(),
        new Epoch(state.getEpoch()),
        read(state.getOperation()),
        state.getPrimaryEpochsList().stream().map(StateCodec::read).toList(),
        readNodes(state),
        state.getLastGrant(),
        new UsedTimelines(
            state.getLastTimeline(),
            state.getOrderedTimelinesList().stream().map(ValueMapper::read).toList()),
        state.hasSitePromotions() ? SiteCodec.read(state.getSitePromotions()) : SitePromotions.NONE,
        new RecentFailovers(state.getFailovers(), state.getCrashes()),
        ConfigurationMapper.read(state.getConfiguration()),
        PauseMapper.read(state.getPausesList(), state.getResumedAt()),
        state.getAdoptedAt(),
        state.getHistoryList().stream().map(OperationMapper::read).toList(),
        new Rebuilds(
            state.getRebuildsList().stream().map(RebuildMapper::read).toList(),
            state.getDiscardAllowedList().stream().map(NodeId::new).toList()),
        state.getRevision());
  }

  private static StateProto.Operation write(Operation operation) {
    var builder = StateProto.Operation.newBuilder();
    switch (operation) {
      case Operation.Created _ ->
          builder.setCreated(StateProto.Operation.Created.getDefaultInstance());
      case Operation.Bootstrapping _ ->
          builder.setBootstrapping(StateProto.Operation.Bootstrapping.getDefaultInstance());
      case Operation.Observing observing -> builder.setObserving(AdoptionCodec.write(observing));
      case Operation.Adopting(var request, var before) ->
          builder
              .getAdoptingBuilder()
              .setRequest(AdoptionCodec.write(request))
              .setBefore(AdoptionCodec.write(before));
      case Operation.Following following -> builder.setFollowing(SiteCodec.write(following));
      case Operation.Steady _ ->
          builder.setSteady(StateProto.Operation.Steady.getDefaultInstance());
      case Operation.PreparingSwitchover(Switchover request, long index) ->
          builder.setPreparingSwitchover(
              StateProto.Operation.PreparingSwitchover.newBuilder()
                  .setRequest(OperationMapper.write(request))
                  .setIndex(index));
      case Operation.StoppingPrimary(Switchover request, long index) ->
          builder.setStoppingPrimary(
              StateProto.Operation.StoppingPrimary.newBuilder()
                  .setRequest(OperationMapper.write(request))
                  .setIndex(index));
      case Operation.ChoosingPrimary begun -> builder.setChoosingPrimary(write(begun));
      case Operation.Promoting(PrimaryChoice choice, long index) ->
          builder.setPromoting(
              StateProto.Operation.Promoting.newBuilder()
                  .setChoice(OperationMapper.write(choice))
                  .setIndex(index));
    }
    return builder.build();
  }

  private static StateProto.Operation.ChoosingPrimary write(Operation.ChoosingPrimary begun) {
    var builder =
        StateProto.Operation.ChoosingPrimary.newBuilder()
            .setCause(OperationMapper.write(begun.cause()))
            .setIndex(begun.index());
    begun.preferred().ifPresent(node -> builder.setPreferred(node.name()));
    begun.forced().map(OperationMapper::write).ifPresent(builder::setForced);
    return builder.build();
  }

  private static Operation read(StateProto.Operation operation) {
    return switch (operation.getKindCase()) {
      case CREATED -> new Operation.Created();
      case BOOTSTRAPPING -> new Operation.Bootstrapping();
      case OBSERVING -> AdoptionCodec.read(operation.getObserving());
      case ADOPTING ->
          new Operation.Adopting(
              AdoptionCodec.read(operation.getAdopting().getRequest()),
              AdoptionCodec.read(operation.getAdopting().getBefore()));
      case FOLLOWING -> SiteCodec.read(operation.getFollowing());
      case STEADY -> new Operation.Steady();
      case PREPARING_SWITCHOVER ->
          new Operation.PreparingSwitchover(
              OperationMapper.read(operation.getPreparingSwitchover().getRequest()),
              operation.getPreparingSwitchover().getIndex());
      case STOPPING_PRIMARY ->
          new Operation.StoppingPrimary(
              OperationMapper.read(operation.getStoppingPrimary().getRequest()),
              operation.getStoppingPrimary().getIndex());
      case CHOOSING_PRIMARY -> read(operation.getChoosingPrimary());
      case PROMOTING ->
          new Operation.Promoting(
              OperationMapper.read(operation.getPromoting().getChoice()),
              operation.getPromoting().getIndex());
      case KIND_NOT_SET -> throw new IllegalArgumentException("unknown kind of operation");
    };
  }

  private static Operation read(StateProto.Operation.ChoosingPrimary begun) {
    return new Operation.ChoosingPrimary(
        OperationMapper.read(begun.getCause()),
        begun.getIndex(),
        begun.hasPreferred() ? Optional.of(new NodeId(begun.getPreferred())) : Optional.empty(),
        begun.hasForced()
            ? Optional.of(OperationMapper.read(begun.getForced()))
            : Optional.empty());
  }

  private static StateProto.PrimaryEpoch write(PrimaryEpoch primaryEpoch) {
    var builder =
        StateProto.PrimaryEpoch.newBuilder()
            .setEpoch(primaryEpoch.epoch().number())
            .setPrimary(primaryEpoch.primary().name())
            .setOrigin(ApiEnums.ORIGIN.write(primaryEpoch.origin()))
            .setDecision(primaryEpoch.decision())
            .setTimeline(ValueMapper.write(primaryEpoch.timeline()))
            .setSyncStandbyGrant(primaryEpoch.grant())
            .setStart(ValueMapper.write(primaryEpoch.start()))
            .setLineage(ValueMapper.write(primaryEpoch.lineage()))
            .setFenced(primaryEpoch.fenced());
    primaryEpoch.rules().forEach(rule -> builder.addRules(write(rule)));
    return builder.build();
  }

  private static PrimaryEpoch read(StateProto.PrimaryEpoch primaryEpoch) {
    return new PrimaryEpoch(
        new Epoch(primaryEpoch.getEpoch()),
        new NodeId(primaryEpoch.getPrimary()),
        ApiEnums.ORIGIN.read(primaryEpoch.getOrigin()),
        primaryEpoch.getDecision(),
        ValueMapper.read(primaryEpoch.getTimeline()),
        primaryEpoch.getSyncStandbyGrant(),
        ValueMapper.read(primaryEpoch.getStart()),
        ValueMapper.read(primaryEpoch.getLineage()),
        primaryEpoch.getRulesList().stream().map(StateCodec::read).toList(),
        primaryEpoch.getFenced());
  }

  private static StateProto.Node write(NodeId id, Node node) {
    var builder =
        StateProto.Node.newBuilder()
            .setId(id.name())
            .setSettings(ValueMapper.write(node.settings()))
            .setEnrolled(node.registrationIndex())
            .setEnrolmentIndex(node.enrolmentIndex())
            .setJoining(!node.joined());
    node.observed().map(AdoptionCodec::write).ifPresent(builder::setObserved);
    node.grant().ifPresent(grant -> builder.setSyncStandbyGrant(ValueMapper.write(grant)));
    node.rebuild()
        .ifPresent(rebuild ->
            builder.setRebuild(
                StateProto.Node.Rebuild.newBuilder()
                    .setOrder(rebuild.order())
                    .setReason(ApiEnums.REBUILD_REASON.write(rebuild.reason()))
                    .setVoidsData(rebuild.voidsData())));
    return builder.build();
  }

  private static Nodes readNodes(StateProto.ClusterState state) {
    TreeMap<NodeId, Node> nodes = new TreeMap<>();
    state.getNodesList().forEach(node -> nodes.put(new NodeId(node.getId()), read(node)));
    return new Nodes(nodes);
  }

  private static Node read(StateProto.Node node) {
    return new Node(
        ValueMapper.read(node.getSettings()),
        node.getEnrolled(),
        node.getEnrolmentIndex(),
        node.hasSyncStandbyGrant()
            ? Optional.of(ValueMapper.read(node.getSyncStandbyGrant()))
            : Optional.empty(),
        node.hasRebuild()
            ? Optional.of(
                new Node.Rebuild(
                    node.getRebuild().getOrder(),
                    ApiEnums.REBUILD_REASON.read(node.getRebuild().getReason()),
                    node.getRebuild().getVoidsData()))
            : Optional.empty(),
        node.hasObserved() ? Optional.of(AdoptionCodec.read(node.getObserved())) : Optional.empty(),
        !node.getJoining());
  }

  static StateProto.LoggedDurabilityRule write(LoggedDurabilityRule rule) {
    var builder =
        StateProto.LoggedDurabilityRule.newBuilder()
            .setNumber(rule.number())
            .setRule(ValueMapper.write(rule.rule()))
            .setStage(STAGE.write(rule.stage()));
    rule.floor().ifPresent(floor -> builder.setFloor(write(floor)));
    rule.lease().map(ValueMapper::write).ifPresent(builder::setLease);
    return builder.build();
  }

  static LoggedDurabilityRule read(StateProto.LoggedDurabilityRule rule) {
    return new LoggedDurabilityRule(
        rule.getNumber(),
        ValueMapper.read(rule.getRule()),
        STAGE.read(rule.getStage()),
        rule.hasFloor() ? Optional.of(read(rule.getFloor())) : Optional.empty(),
        rule.hasLease() ? Optional.of(ValueMapper.read(rule.getLease())) : Optional.empty());
  }

  static StateProto.Floor write(Floor floor) {
    var builder = StateProto.Floor.newBuilder();
    switch (floor) {
      case Floor.At(Position position) -> builder.setAt(ValueMapper.write(position));
      case Floor.FirstWal(Timeline timeline) ->
          builder.setFirstWalOfTimeline(ValueMapper.write(timeline));
      case Floor.Marker(Epoch epoch) -> builder.setMarkerOfEpoch(epoch.number());
    }
    return builder.build();
  }

  static Floor read(StateProto.Floor floor) {
    return switch (floor.getKindCase()) {
      case AT -> new Floor.At(ValueMapper.read(floor.getAt()));
      case FIRST_WAL_OF_TIMELINE ->
          new Floor.FirstWal(ValueMapper.read(floor.getFirstWalOfTimeline()));
      case MARKER_OF_EPOCH -> new Floor.Marker(new Epoch(floor.getMarkerOfEpoch()));
      case KIND_NOT_SET -> throw new IllegalArgumentException("unknown kind of floor");
    };
  }
}
