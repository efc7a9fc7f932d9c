package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Lsn;
import dev.primacy.log.v1.CommandProto;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.PauseMapper;
import dev.primacy.wire.RebuildMapper;
import dev.primacy.wire.RevocationMapper;
import dev.primacy.wire.ValueMapper;
import java.time.Duration;
import java.util.Optional;

/** Converts log entries, which managers propose, to protobuf and back. */
final class EntryCodec {

  private EntryCodec() {}

  /** The feature level that a manager needs to apply the entry, with all its fields and values. */
  static int levelOf(Entry entry) {
    return switch (entry.change()) {
      case Change.CreateCluster create -> levelOf(create.configuration().postgres());
      case Change.RecoverCluster recover -> levelOf(recover.record().configuration().postgres());
      case Change.InCluster(_, _, ReplicatedCommand.ChangeConfiguration change) ->
          levelOf(change.postgres());
      case Change.DeleteCluster _,
          Change.InCluster _,
          Change.RecordRequest _,
          Change.RevokeCertificate _,
          Change.Track _,
          Change.RecordOutage _,
          Change.Dismiss _ ->
          AllClusters.FIRST_LEVEL;
      // A build that does not know this level must stop here, because entries of that level may
      // follow.
      case Change.RaiseFeatureLevel(int level) -> level;
    };
  }

  private static int levelOf(PostgresConfiguration configuration) {
    return configuration.byRole().isEmpty() ? AllClusters.FIRST_LEVEL : 5;
  }

  static CommandProto.Entry write(Entry entry) {
    var builder = CommandProto.Entry.newBuilder().setAtMillis(entry.atMillis());
    switch (entry.change()) {
      case Change.CreateCluster(var cluster, var configuration, boolean observed) ->
          builder.setCreateCluster(
              CommandProto.CreateCluster.newBuilder()
                  .setCluster(cluster.name())
                  .setConfiguration(ConfigurationMapper.write(configuration))
                  .setObserved(observed));
      case Change.DeleteCluster(var cluster, var basis) ->
          builder.setDeleteCluster(
              CommandProto.DeleteCluster.newBuilder().setCluster(cluster.name()).setBasis(basis));
      case Change.InCluster(var cluster, var basis, var command) ->
          builder.setInCluster(
              CommandProto.InCluster.newBuilder()
                  .setCluster(cluster.name())
                  .setBasis(basis)
                  .setCommand(write(command)));
      case Change.RecoverCluster(var record, var generation, var gone) ->
          builder.setRecoverCluster(
              CommandProto.RecoverCluster.newBuilder()
                  .setRecord(StateCodec.write(record))
                  .setGeneration(ValueMapper.write(generation))
                  .addAllGone(gone.stream().map(NodeId::name).toList()));
      case Change.RecordRequest(var request) ->
          builder.setRecordRequest(OperationMapper.write(request));
      case Change.RevokeCertificate(var revocation) ->
          builder.setRevokeCertificate(RevocationMapper.write(revocation));
      case Change.Track(var cluster, var item) ->
          builder.setTrack(
              CommandProto.Track.newBuilder()
                  .setCluster(cluster.name())
                  .setItem(StateCodec.writeItem(item)));
      case Change.RecordOutage(var cluster, var outage) ->
          builder.setRecordOutage(
              CommandProto.RecordOutage.newBuilder()
                  .setCluster(cluster.name())
                  .setOutage(OperationMapper.write(outage)));
      case Change.Dismiss(var cluster, var kind, var name) ->
          builder.setDismiss(
              CommandProto.Dismiss.newBuilder()
                  .setCluster(cluster.name())
                  .setKind(StateCodec.ITEM_KIND.write(kind))
                  .setName(name));
      case Change.RaiseFeatureLevel(var level) ->
          builder.setRaiseFeatureLevel(CommandProto.RaiseFeatureLevel.newBuilder().setLevel(level));
    }
    return builder.build();
  }

  static Entry read(CommandProto.Entry entry) {
    Change change =
        switch (entry.getChangeCase()) {
          case CREATE_CLUSTER ->
              new Change.CreateCluster(
                  new ClusterId(entry.getCreateCluster().getCluster()),
                  ConfigurationMapper.read(entry.getCreateCluster().getConfiguration()),
                  entry.getCreateCluster().getObserved());
          case DELETE_CLUSTER ->
              new Change.DeleteCluster(
                  new ClusterId(entry.getDeleteCluster().getCluster()),
                  entry.getDeleteCluster().getBasis());
          case IN_CLUSTER ->
              new Change.InCluster(
                  new ClusterId(entry.getInCluster().getCluster()),
                  entry.getInCluster().getBasis(),
                  read(entry.getInCluster().getCommand()));
          case RECOVER_CLUSTER ->
              new Change.RecoverCluster(
                  StateCodec.read(entry.getRecoverCluster().getRecord()),
                  ValueMapper.read(entry.getRecoverCluster().getGeneration()),
                  entry.getRecoverCluster().getGoneList().stream().map(NodeId::new).toList());
          case RAISE_FEATURE_LEVEL ->
              new Change.RaiseFeatureLevel(entry.getRaiseFeatureLevel().getLevel());
          case RECORD_REQUEST ->
              new Change.RecordRequest(OperationMapper.read(entry.getRecordRequest()));
          case REVOKE_CERTIFICATE ->
              new Change.RevokeCertificate(RevocationMapper.read(entry.getRevokeCertificate()));
          case TRACK ->
              new Change.Track(
                  new ClusterId(entry.getTrack().getCluster()),
                  StateCodec.readItem(entry.getTrack().getItem()));
          case RECORD_OUTAGE ->
              new Change.RecordOutage(
                  new ClusterId(entry.getRecordOutage().getCluster()),
                  OperationMapper.read(entry.getRecordOutage().getOutage()));
          case DISMISS ->
              new Change.Dismiss(
                  new ClusterId(entry.getDismiss().getCluster()),
                  StateCodec.ITEM_KIND.read(entry.getDismiss().getKind()),
                  entry.getDismiss().getName());
          case CHANGE_NOT_SET -> throw new IllegalArgumentException("unknown kind of entry");
        };
    return new Entry(change, entry.getAtMillis());
  }

  private static CommandProto.Command write(ReplicatedCommand command) {
    var builder = CommandProto.Command.newBuilder();
    switch (command) {
      case ReplicatedCommand.Register(
              var node,
              var settings,
              var outdated,
              var observed,
              long enrolmentIndex) ->
          builder.setRegister(
              CommandProto.Register.newBuilder()
                  .setNode(node.name())
                  .setSettings(ValueMapper.write(settings))
                  .setOutdated(outdated)
                  .setEnrolmentIndex(enrolmentIndex)
                  .setObserved(observed));
      case ReplicatedCommand.UpdateSettings(var node, var settings) ->
          builder.setUpdateSettings(
              CommandProto.UpdateSettings.newBuilder()
                  .setNode(node.name())
                  .setSettings(ValueMapper.write(settings)));
      case ReplicatedCommand.ChangeConfiguration(var policy, var postgres) ->
          builder.setChangeConfiguration(
              CommandProto.ChangeConfiguration.newBuilder()
                  .setPolicy(ConfigurationMapper.write(policy))
                  .setPostgres(ConfigurationMapper.write(postgres)));
      case ReplicatedCommand.Bootstrap(var node) ->
          builder.setBootstrap(CommandProto.Bootstrap.newBuilder().setNode(node.name()));
      case ReplicatedCommand.Bootstrapped(var systemId) ->
          builder.setBootstrapped(CommandProto.Bootstrapped.newBuilder().setSystemId(systemId));
      case ReplicatedCommand.BeginEpoch(var epoch, var cause) ->
          builder.setBegin(
              CommandProto.BeginEpoch.newBuilder()
                  .setEpoch(epoch.number())
                  .setCause(OperationMapper.write(cause)));
      case ReplicatedCommand.PrepareSwitchover(var request) ->
          builder.setPrepareSwitchover(
              CommandProto.PrepareSwitchover.newBuilder()
                  .setRequest(OperationMapper.write(request)));
      case ReplicatedCommand.CancelSwitchover(var problem) ->
          builder.setCancel(
              CommandProto.CancelSwitchover.newBuilder()
                  .setProblem(OperationMapper.write(problem)));
      case ReplicatedCommand.StopPrimary(var epoch) ->
          builder.setStopPrimary(CommandProto.StopPrimary.newBuilder().setEpoch(epoch.number()));
      case ReplicatedCommand.BeginSwitchoverEpoch candidate ->
          builder.setBeginSwitchoverEpoch(write(candidate));
      case ReplicatedCommand.BeginForcedFailover(var request, var cause) ->
          builder.setForce(
              CommandProto.BeginForcedFailover.newBuilder()
                  .setRequest(OperationMapper.write(request))
                  .setCause(OperationMapper.write(cause)));
      case ReplicatedCommand.MeasureLoss(var operation, var primary, var bytes) ->
          builder.setMeasureLoss(
              CommandProto.MeasureLoss.newBuilder()
                  .setOperation(operation)
                  .setPrimary(primary.name())
                  .setBytes(bytes));
      case ReplicatedCommand.Choose(var epoch, var choice) ->
          builder.setChoose(
              CommandProto.Choose.newBuilder()
                  .setEpoch(epoch.number())
                  .setChoice(OperationMapper.write(choice)));
      case ReplicatedCommand.Confirm confirm -> builder.setConfirm(write(confirm));
      case ReplicatedCommand.ChangeRule(var rule, var watchdog, var shortestLease, var busy) -> {
        var change = builder.getChangeRuleBuilder().setRule(ValueMapper.write(rule));
        watchdog.map(Duration::toMillis).ifPresent(change::setWatchdogMillis);
        change.setShortestLeaseMillis(shortestLease.toMillis());
        busy.forEach(node -> change.addBusyStandbys(node.name()));
      }
      case ReplicatedCommand.ActivateRule activate -> builder.setActivateRule(write(activate));
      case ReplicatedCommand.GrantSyncStandby(var node) ->
          builder.setGrantSyncStandby(
              CommandProto.GrantSyncStandby.newBuilder().setNode(node.name()));
      case ReplicatedCommand.OrderRebuild order -> builder.setOrderRebuild(write(order));
      case ReplicatedCommand.RemoveNode(var node) ->
          builder.setRemoveNode(CommandProto.RemoveNode.newBuilder().setNode(node.name()));
      case ReplicatedCommand.BeginPause(var node, var pause) ->
          builder.setBeginPause(PauseMapper.write(node, pause));
      case ReplicatedCommand.ResumeNode(var node, boolean discardAllowed) ->
          builder.setResumeNode(
              CommandProto.ResumeNode.newBuilder()
                  .setNode(node.name())
                  .setDiscardAllowed(discardAllowed));
      case ReplicatedCommand.ResumeCluster resume -> builder.setResumeCluster(write(resume));
      case ReplicatedCommand.BeginAdoption(var request) ->
          builder.setBeginAdoption(AdoptionCodec.write(request));
      case ReplicatedCommand.Adopted adopted -> builder.setAdopted(AdoptionCodec.write(adopted));
      case ReplicatedCommand.NodeAdopted(var node) ->
          builder.setNodeAdopted(CommandProto.NodeAdopted.newBuilder().setNode(node.name()));
      case ReplicatedCommand.Release(var primary) ->
          builder.setRelease(AdoptionCodec.write(new Operation.Observing(primary)));
      case ReplicatedCommand.SiteCommand site -> builder.setSite(SiteCodec.write(site));
      case ReplicatedCommand.ResumeFailovers _ ->
          builder.setResumeFailovers(CommandProto.ResumeFailovers.getDefaultInstance());
    }
    return builder.build();
  }

  private static CommandProto.BeginSwitchoverEpoch write(
      ReplicatedCommand.BeginSwitchoverEpoch candidate) {
    var builder =
        CommandProto.BeginSwitchoverEpoch.newBuilder().setPreferred(candidate.preferred().name());
    candidate.problem().map(OperationMapper::write).ifPresent(builder::setProblem);
    return builder.build();
  }

  private static CommandProto.ConfirmEpoch write(ReplicatedCommand.Confirm confirm) {
    var builder =
        CommandProto.ConfirmEpoch.newBuilder()
            .setEpoch(confirm.epoch().number())
            .setLineage(ValueMapper.write(confirm.lineage()));
    confirm.phaseTimes().forEach(mark -> builder.addPhaseTimes(OperationMapper.write(mark)));
    return builder.build();
  }

  private static CommandProto.OrderRebuild write(ReplicatedCommand.OrderRebuild order) {
    var builder =
        CommandProto.OrderRebuild.newBuilder()
            .setNode(order.node().name())
            .setReason(ApiEnums.REBUILD_REASON.write(order.reason()))
            .setJustification(ApiEnums.REBUILD_JUSTIFICATION.write(order.justification()))
            .setTakenTimeline(order.takenTimeline());
    order.wal().map(RebuildMapper::write).ifPresent(builder::setWal);
    return builder.build();
  }

  private static CommandProto.ResumeCluster write(ReplicatedCommand.ResumeCluster resume) {
    var builder = CommandProto.ResumeCluster.newBuilder();
    resume.discardAllowed().forEach(node -> builder.addDiscardAllowed(node.name()));
    resume
        .primary()
        .ifPresent(p ->
            builder
                .getPrimaryBuilder()
                .setNode(p.node().name())
                .setEpoch(p.epoch().number())
                .setLineage(ValueMapper.write(p.lineage()))
                .setFlushed(p.flushed().value()));
    return builder.build();
  }

  private static CommandProto.ActivateRule write(ReplicatedCommand.ActivateRule activate) {
    var builder = CommandProto.ActivateRule.newBuilder().setNumber(activate.number());
    activate.floor().ifPresent(floor -> builder.setFloor(StateCodec.write(floor)));
    return builder.build();
  }

  private static ReplicatedCommand read(CommandProto.Command command) {
    return switch (command.getKindCase()) {
      case REGISTER ->
          new ReplicatedCommand.Register(
              new NodeId(command.getRegister().getNode()),
              ValueMapper.read(command.getRegister().getSettings()),
              command.getRegister().getOutdated(),
              command.getRegister().getObserved(),
              command.getRegister().getEnrolmentIndex());
      case UPDATE_SETTINGS ->
          new ReplicatedCommand.UpdateSettings(
              new NodeId(command.getUpdateSettings().getNode()),
              ValueMapper.read(command.getUpdateSettings().getSettings()));
      case CHANGE_CONFIGURATION ->
          new ReplicatedCommand.ChangeConfiguration(
              ConfigurationMapper.read(command.getChangeConfiguration().getPolicy()),
              ConfigurationMapper.read(command.getChangeConfiguration().getPostgres()));
      case BOOTSTRAP ->
          new ReplicatedCommand.Bootstrap(new NodeId(command.getBootstrap().getNode()));
      case BOOTSTRAPPED ->
          new ReplicatedCommand.Bootstrapped(command.getBootstrapped().getSystemId());
      case BEGIN ->
          new ReplicatedCommand.BeginEpoch(
              new Epoch(command.getBegin().getEpoch()),
              OperationMapper.read(command.getBegin().getCause()));
      case PREPARE_SWITCHOVER ->
          new ReplicatedCommand.PrepareSwitchover(
              OperationMapper.read(command.getPrepareSwitchover().getRequest()));
      case CANCEL ->
          new ReplicatedCommand.CancelSwitchover(
              OperationMapper.read(command.getCancel().getProblem()));
      case STOP_PRIMARY ->
          new ReplicatedCommand.StopPrimary(new Epoch(command.getStopPrimary().getEpoch()));
      case BEGIN_SWITCHOVER_EPOCH -> read(command.getBeginSwitchoverEpoch());
      case FORCE ->
          new ReplicatedCommand.BeginForcedFailover(
              OperationMapper.read(command.getForce().getRequest()),
              OperationMapper.read(command.getForce().getCause()));
      case MEASURE_LOSS ->
          new ReplicatedCommand.MeasureLoss(
              command.getMeasureLoss().getOperation(),
              new NodeId(command.getMeasureLoss().getPrimary()),
              command.getMeasureLoss().getBytes());
      case CHOOSE ->
          new ReplicatedCommand.Choose(
              new Epoch(command.getChoose().getEpoch()),
              OperationMapper.read(command.getChoose().getChoice()));
      case CONFIRM -> read(command.getConfirm());
      case CHANGE_RULE ->
          new ReplicatedCommand.ChangeRule(
              ValueMapper.read(command.getChangeRule().getRule()),
              Optional.of(command.getChangeRule())
                  .filter(CommandProto.ChangeRule::hasWatchdogMillis)
                  .map(change -> Duration.ofMillis(change.getWatchdogMillis())),
              Duration.ofMillis(command.getChangeRule().getShortestLeaseMillis()),
              command.getChangeRule().getBusyStandbysList().stream().map(NodeId::new).toList());
      case ACTIVATE_RULE -> read(command.getActivateRule());
      case GRANT_SYNC_STANDBY ->
          new ReplicatedCommand.GrantSyncStandby(
              new NodeId(command.getGrantSyncStandby().getNode()));
      case ORDER_REBUILD -> read(command.getOrderRebuild());
      case BEGIN_PAUSE ->
          new ReplicatedCommand.BeginPause(
              PauseMapper.readNode(command.getBeginPause()),
              PauseMapper.read(command.getBeginPause()));
      case RESUME_NODE ->
          new ReplicatedCommand.ResumeNode(
              new NodeId(command.getResumeNode().getNode()),
              command.getResumeNode().getDiscardAllowed());
      case RESUME_CLUSTER -> read(command.getResumeCluster());
      case BEGIN_ADOPTION ->
          new ReplicatedCommand.BeginAdoption(AdoptionCodec.read(command.getBeginAdoption()));
      case ADOPTED -> AdoptionCodec.read(command.getAdopted());
      case NODE_ADOPTED ->
          new ReplicatedCommand.NodeAdopted(new NodeId(command.getNodeAdopted().getNode()));
      case RELEASE ->
          new ReplicatedCommand.Release(AdoptionCodec.read(command.getRelease()).primary());
      case SITE -> SiteCodec.read(command.getSite());
      case RESUME_FAILOVERS -> new ReplicatedCommand.ResumeFailovers();
      case REMOVE_NODE ->
          new ReplicatedCommand.RemoveNode(new NodeId(command.getRemoveNode().getNode()));
      case KIND_NOT_SET -> throw new IllegalArgumentException("unknown kind of command");
    };
  }

  private static ReplicatedCommand read(CommandProto.BeginSwitchoverEpoch candidate) {
    return new ReplicatedCommand.BeginSwitchoverEpoch(
        new NodeId(candidate.getPreferred()),
        candidate.hasProblem()
            ? Optional.of(OperationMapper.read(candidate.getProblem()))
            : Optional.empty());
  }

  private static ReplicatedCommand read(CommandProto.ConfirmEpoch confirm) {
    return new ReplicatedCommand.Confirm(
        new Epoch(confirm.getEpoch()),
        ValueMapper.read(confirm.getLineage()),
        confirm.getPhaseTimesList().stream().map(OperationMapper::read).toList());
  }

  private static ReplicatedCommand read(CommandProto.ActivateRule activate) {
    return new ReplicatedCommand.ActivateRule(
        activate.getNumber(),
        activate.hasFloor() ? Optional.of(StateCodec.read(activate.getFloor())) : Optional.empty());
  }

  private static ReplicatedCommand read(CommandProto.OrderRebuild order) {
    return new ReplicatedCommand.OrderRebuild(
        new NodeId(order.getNode()),
        ApiEnums.REBUILD_REASON.read(order.getReason()),
        ApiEnums.REBUILD_JUSTIFICATION.read(order.getJustification()),
        order.getTakenTimeline(),
        order.hasWal() ? Optional.of(RebuildMapper.read(order.getWal())) : Optional.empty());
  }

  private static ReplicatedCommand read(CommandProto.ResumeCluster resume) {
    var p = resume.getPrimary();
    return new ReplicatedCommand.ResumeCluster(
        resume.hasPrimary()
            ? Optional.of(
                new ReplicatedCommand.ResumeCluster.PromotedByHand(
                    new NodeId(p.getNode()),
                    new Epoch(p.getEpoch()),
                    ValueMapper.read(p.getLineage()),
                    new Lsn(p.getFlushed())))
            : Optional.empty(),
        resume.getDiscardAllowedList().stream().map(NodeId::new).toList());
  }
}
