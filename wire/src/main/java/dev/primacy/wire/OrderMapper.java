package dev.primacy.wire;

import dev.primacy.api.v1.FollowLimit;
import dev.primacy.api.v1.Goal.BePrimary;
import dev.primacy.api.v1.Goal.BeStandby;
import dev.primacy.api.v1.Goal.Bootstrap;
import dev.primacy.api.v1.Goal.Detached;
import dev.primacy.api.v1.Goal.Enrol;
import dev.primacy.api.v1.Goal.Paused;
import dev.primacy.api.v1.Goal.PrepareSwitchover;
import dev.primacy.api.v1.Goal.PromiseOnly;
import dev.primacy.api.v1.Goal.Rebuild;
import dev.primacy.api.v1.Goal.StopPrimary;
import dev.primacy.api.v1.Goal.Stopped;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.control.HealthCheckFacts;
import dev.primacy.core.events.VerdictText;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.LeasePeer;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.MaxWalEndToFollow;
import java.time.Duration;
import java.util.Optional;

/** Converts managers' orders, with their goals, to protobuf and back. */
public final class OrderMapper {
  private static final EnumMapping<Goal.Paused.Serving, Paused.Serving> SERVING =
      EnumMapping.of(Goal.Paused.Serving.class, Paused.Serving.class);

  private OrderMapper() {}

  public static dev.primacy.api.v1.Order write(Order order) {
    var builder =
        dev.primacy.api.v1.Order.newBuilder()
            .setStamp(write(order.stamp()))
            .setGoal(write(order.goal()))
            .setRecord(order.record().text());
    order.provenFor().map(OrderMapper::write).ifPresent(builder::setProvenFor);
    order.lease().map(OrderMapper::write).ifPresent(builder::setLease);
    return builder.build();
  }

  /** Returns empty if this build does not know the kind of order, or a value in it. */
  public static Optional<Order> read(dev.primacy.api.v1.Order order) {
    try {
      Optional<Incarnation> provenFor =
          order.hasProvenFor() ? Optional.of(read(order.getProvenFor())) : Optional.empty();
      Optional<Lease> lease =
          order.hasLease() ? Optional.of(read(order.getLease())) : Optional.empty();
      return read(order.getGoal())
          .map(goal ->
              new Order(
                  read(order.getStamp()),
                  goal,
                  provenFor,
                  lease,
                  new RecordCopy(order.getRecord())));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static dev.primacy.api.v1.Goal write(Goal goal) {
    var builder = dev.primacy.api.v1.Goal.newBuilder();
    switch (goal) {
      case Goal.Enrol(long highest) ->
          builder.setEnrol(Enrol.newBuilder().setHighestGrant(highest));
      case Goal.Bootstrap(long token) ->
          builder.setBootstrap(Bootstrap.newBuilder().setToken(token));
      case Goal.BePrimary primary -> builder.setBePrimary(write(primary));
      case Goal.BeStandby standby -> builder.setBeStandby(write(standby));
      case Goal.Detached _ -> builder.setDetached(Detached.getDefaultInstance());
      case Goal.CatchUp(var source) -> {
        var catchUp = builder.getCatchUpBuilder();
        source.ifPresent(from ->
            catchUp
                .setSource(from.address())
                .setEnd(ValueMapper.write(from.end()))
                .setLineage(ValueMapper.write(from.lineage())));
      }
      case Goal.FollowSource(var hosts, boolean archive) ->
          builder.getFollowSourceBuilder().addAllHosts(hosts).setArchive(archive);
      case Goal.Drill(long order, int port) ->
          builder.getDrillBuilder().setOrder(order).setPort(port);
      case Goal.FollowStandbyLeader(var address, var lineage) ->
          builder
              .getFollowStandbyLeaderBuilder()
              .setAddress(address)
              .setLineage(ValueMapper.write(lineage));
      case Goal.PromiseOnly _ -> builder.setPromiseOnly(PromiseOnly.getDefaultInstance());
      case Goal.PrepareSwitchover(Goal.BePrimary primary, long checkpoint, boolean drainsIfBusy) ->
          builder.setPrepareSwitchover(
              PrepareSwitchover.newBuilder()
                  .setBePrimary(write(primary))
                  .setCheckpoint(checkpoint)
                  .setDrainsIfBusy(drainsIfBusy));
      case Goal.StopPrimary(var drain) -> {
        StopPrimary.Builder stop = builder.getStopPrimaryBuilder();
        drain.ifPresent(
            terms -> stop.setDrainTarget(terms.target()).setOnlyIfBusy(terms.onlyIfBusy()));
      }
      case Goal.Paused(var serving) ->
          builder.setPaused(Paused.newBuilder().setServing(SERVING.write(serving)));
      case Goal.Observe(boolean primary, boolean serves, var other) ->
          builder
              .getObserveBuilder()
              .setPrimary(primary)
              .setServes(serves)
              .setOtherPrimary(other.map(Goal.OtherPrimary::address).orElse(""))
              .setApplicationName(other.flatMap(Goal.OtherPrimary::applicationName).orElse(""));
      case Goal.Adopt(long token, var upstream, long systemId, long highest, boolean follows) -> {
        var adopt =
            builder
                .getAdoptBuilder()
                .setStandbyCluster(follows)
                .setToken(token)
                .setSystemId(systemId)
                .setHighestGrant(highest);
        upstream.ifPresent(adopt::setUpstream);
      }
      case Goal.Stopped _ -> builder.setStopped(Stopped.getDefaultInstance());
      case Goal.Rebuild(long order, String source, long highest, boolean cloneOnly, var options) ->
          builder.setRebuild(
              Rebuild.newBuilder()
                  .setOrder(order)
                  .setSource(source)
                  .setHighestGrant(highest)
                  .setCloneOnly(cloneOnly)
                  .setLacksOnlyWal(options.lacksOnlyWal())
                  .setMayOverwrite(options.mayOverwrite())
                  .addAllStandbys(options.standbys()));
    }
    return builder.build();
  }

  /** Returns empty if this build does not know the kind of goal. */
  static Optional<Goal> read(dev.primacy.api.v1.Goal goal) {
    return switch (goal.getKindCase()) {
      case ENROL -> Optional.of(new Goal.Enrol(goal.getEnrol().getHighestGrant()));
      case BOOTSTRAP -> Optional.of(new Goal.Bootstrap(goal.getBootstrap().getToken()));
      case BE_PRIMARY -> Optional.of(read(goal.getBePrimary()));
      case BE_STANDBY -> Optional.of(read(goal.getBeStandby()));
      case DETACHED -> Optional.of(new Goal.Detached());
      case CATCH_UP ->
          Optional.of(
              new Goal.CatchUp(
                  Optional.of(goal.getCatchUp())
                      .filter(from -> from.hasSource())
                      .map(from ->
                          new Goal.CatchUp.Source(
                              from.getSource(),
                              ValueMapper.read(from.getEnd()),
                              ValueMapper.read(from.getLineage())))));
      case FOLLOW_SOURCE ->
          Optional.of(
              new Goal.FollowSource(
                  goal.getFollowSource().getHostsList(), goal.getFollowSource().getArchive()));
      case FOLLOW_STANDBY_LEADER ->
          Optional.of(
              new Goal.FollowStandbyLeader(
                  goal.getFollowStandbyLeader().getAddress(),
                  ValueMapper.read(goal.getFollowStandbyLeader().getLineage())));
      case DRILL ->
          Optional.of(new Goal.Drill(goal.getDrill().getOrder(), goal.getDrill().getPort()));
      case PROMISE_ONLY -> Optional.of(new Goal.PromiseOnly());
      case PREPARE_SWITCHOVER ->
          Optional.of(
              new Goal.PrepareSwitchover(
                  read(goal.getPrepareSwitchover().getBePrimary()),
                  goal.getPrepareSwitchover().getCheckpoint(),
                  goal.getPrepareSwitchover().getDrainsIfBusy()));
      case STOP_PRIMARY ->
          Optional.of(
              new Goal.StopPrimary(
                  Optional.of(goal.getStopPrimary())
                      .filter(stop -> !stop.getDrainTarget().isEmpty())
                      .map(stop -> new DrainTerms(stop.getDrainTarget(), stop.getOnlyIfBusy()))));
      case PAUSED -> Optional.of(new Goal.Paused(SERVING.read(goal.getPaused().getServing())));
      case OBSERVE -> {
        var observe = goal.getObserve();
        Optional<String> name =
            Optional.of(observe.getApplicationName()).filter(given -> !given.isEmpty());
        yield Optional.of(
            new Goal.Observe(
                observe.getPrimary(),
                observe.getServes(),
                Optional.of(observe.getOtherPrimary())
                    .filter(address -> !address.isEmpty())
                    .map(address -> new Goal.OtherPrimary(address, name))));
      }
      case ADOPT -> {
        var adopt = goal.getAdopt();
        yield Optional.of(
            new Goal.Adopt(
                adopt.getToken(),
                adopt.hasUpstream() ? Optional.of(adopt.getUpstream()) : Optional.empty(),
                adopt.getSystemId(),
                adopt.getHighestGrant(),
                adopt.getStandbyCluster()));
      }
      case STOPPED -> Optional.of(new Goal.Stopped());
      case REBUILD ->
          Optional.of(
              new Goal.Rebuild(
                  goal.getRebuild().getOrder(),
                  goal.getRebuild().getSource(),
                  goal.getRebuild().getHighestGrant(),
                  goal.getRebuild().getCloneOnly(),
                  new CloneOptions(
                      goal.getRebuild().getLacksOnlyWal(),
                      goal.getRebuild().getMayOverwrite(),
                      goal.getRebuild().getStandbysList())));
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  private static Goal.BePrimary read(BePrimary primary) {
    return new Goal.BePrimary(
        new Epoch(primary.getEpoch()),
        ApiEnums.ORIGIN.read(primary.getOrigin()),
        ValueMapper.read(primary.getTimeline()),
        ValueMapper.read(primary.getFrom()),
        primary.getNumber(),
        ValueMapper.read(primary.getRule()),
        primary.getDecision(),
        primary.hasLeaseMillis()
            ? Optional.of(Duration.ofMillis(primary.getLeaseMillis()))
            : Optional.empty(),
        primary.hasWatchdogMillis()
            ? Optional.of(Duration.ofMillis(primary.getWatchdogMillis()))
            : Optional.empty(),
        primary.hasIsolationLimitNanos()
            ? Optional.of(Duration.ofNanos(primary.getIsolationLimitNanos()))
            : Optional.empty(),
        primary.getRemoteApply(),
        primary.getSkippedList().stream().map(ValueMapper::read).toList(),
        primary.getNodesList().stream().map(OrderMapper::read).toList());
  }

  private static LeasePeer read(dev.primacy.api.v1.Goal.LeasePeer node) {
    return new LeasePeer(
        new NodeId(node.getNode()),
        node.getAddress(),
        node.hasGrant() ? Optional.of(ValueMapper.read(node.getGrant())) : Optional.empty(),
        node.getEnrolmentIndex());
  }

  private static Goal read(BeStandby standby) {
    Optional<Lsn> limit =
        standby.getFollowLimit().hasLimit()
            ? Optional.of(new Lsn(standby.getFollowLimit().getLimit()))
            : Optional.empty();
    return new Goal.BeStandby(
        standby.getUpstream(),
        ValueMapper.read(standby.getSyncStandbyGrant()),
        new MaxWalEndToFollow(ValueMapper.read(standby.getFollowLimit().getLineage()), limit),
        standby.hasPrimary() ? Optional.of(standby.getPrimary()) : Optional.empty(),
        standby.getUrgent());
  }

  private static BePrimary write(Goal.BePrimary primary) {
    var builder = BePrimary.newBuilder();
    for (LeasePeer node : primary.nodes()) {
      var added =
          builder
              .addNodesBuilder()
              .setNode(node.node().name())
              .setAddress(node.address())
              .setEnrolmentIndex(node.enrolmentIndex());
      node.grant().map(ValueMapper::write).ifPresent(added::setGrant);
    }
    primary.skipped().forEach(skipped -> builder.addSkipped(ValueMapper.write(skipped)));
    primary.isolationLimit().map(Duration::toNanos).ifPresent(builder::setIsolationLimitNanos);
    primary.lease().map(Duration::toMillis).ifPresent(builder::setLeaseMillis);
    primary.watchdog().map(Duration::toMillis).ifPresent(builder::setWatchdogMillis);
    return builder
        .setEpoch(primary.epoch().number())
        .setOrigin(ApiEnums.ORIGIN.write(primary.origin()))
        .setTimeline(ValueMapper.write(primary.timeline()))
        .setFrom(ValueMapper.write(primary.from()))
        .setNumber(primary.number())
        .setRule(ValueMapper.write(primary.rule()))
        .setDecision(primary.decision())
        .setRemoteApply(primary.remoteApply())
        .build();
  }

  private static BeStandby write(Goal.BeStandby standby) {
    var limit =
        FollowLimit.newBuilder().setLineage(ValueMapper.write(standby.followLimit().lineage()));
    standby.followLimit().limit().map(Lsn::value).ifPresent(limit::setLimit);
    var builder = BeStandby.newBuilder();
    standby.primary().ifPresent(builder::setPrimary);
    return builder
        .setUpstream(standby.upstream())
        .setSyncStandbyGrant(ValueMapper.write(standby.grant()))
        .setFollowLimit(limit)
        .setUrgent(standby.urgent())
        .build();
  }

  public static dev.primacy.api.v1.OrderStamp write(OrderStamp stamp) {
    return dev.primacy.api.v1.OrderStamp.newBuilder()
        .setEpoch(stamp.epoch().number())
        .setTerm(stamp.term())
        .setIndex(stamp.index())
        .setGeneration(ValueMapper.write(stamp.generation()))
        .build();
  }

  public static OrderStamp read(dev.primacy.api.v1.OrderStamp stamp) {
    return new OrderStamp(
        ValueMapper.read(stamp.getGeneration()),
        new Epoch(stamp.getEpoch()),
        stamp.getTerm(),
        stamp.getIndex());
  }

  static dev.primacy.api.v1.Incarnation write(Incarnation incarnation) {
    return dev.primacy.api.v1.Incarnation.newBuilder()
        .setAgent(incarnation.agent())
        .setServer(incarnation.server())
        .build();
  }

  static Incarnation read(dev.primacy.api.v1.Incarnation incarnation) {
    return new Incarnation(incarnation.getAgent(), incarnation.getServer());
  }

  static dev.primacy.api.v1.Lease write(Lease lease) {
    return dev.primacy.api.v1.Lease.newBuilder()
        .setAgent(lease.agent())
        .setAskedNanos(lease.asked().nanos())
        .setLengthMillis(lease.length().toMillis())
        .build();
  }

  static Lease read(dev.primacy.api.v1.Lease lease) {
    return new Lease(
        lease.getAgent(),
        new MonoTime(lease.getAskedNanos()),
        Duration.ofMillis(lease.getLengthMillis()));
  }

  /** Converts what the agent of this node needs for the health checks of load balancers. */
  public static NodeStanding writeStanding(
      ClusterState state, NodeId node, HealthCheckFacts facts) {
    Optional<NodeId> primary = HealthCheckFacts.findConfirmedPrimary(state);
    NodeStanding.Builder standing =
        NodeStanding.newBuilder()
            .setEpoch(state.epoch().number())
            .setPrimary(primary.map(NodeId::name).orElse(""))
            .setConfirmedPrimary(primary.equals(Optional.of(node)))
            .setFailoverCause(VerdictText.describeFailoverCause(state).orElse(""))
            .setObserved(state.isObserved())
            .setSyncStandby(facts.syncStandby())
            .setOtherPrimary(facts.otherPrimary());
    facts.writeLagBytes().ifPresent(standing::setWriteLagBytes);
    return standing.build();
  }
}
