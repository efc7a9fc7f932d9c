package dev.primacy.manager.operator;

import static dev.primacy.api.v1.AuditServiceGrpc.getRecordMethod;
import static dev.primacy.api.v1.HandoverServiceGrpc.getHandOverMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getAdoptMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getCancelVerificationMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getChangeConfigurationMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getConnectedAgentsMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getCreateClusterMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getDeleteClusterMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getExplainMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getFailoverMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getGetConfigurationMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getGetVerificationMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getHistoryMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getPauseMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getReinitNodeMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getReleaseMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getReloadMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getRemoveNodeMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getRestartServerMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getResumeMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getStatusMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getSwitchoverMethod;
import static dev.primacy.api.v1.OperatorServiceGrpc.getVerifyBackupMethod;
import static dev.primacy.api.v1.RecoveryServiceGrpc.getAddManagerMethod;
import static dev.primacy.api.v1.RecoveryServiceGrpc.getLeaveGroupMethod;
import static dev.primacy.api.v1.RecoveryServiceGrpc.getRecoverClusterMethod;
import static dev.primacy.api.v1.RecoveryServiceGrpc.getRemoveManagerMethod;
import static dev.primacy.api.v1.RecoveryServiceGrpc.getReplaceManagerMethod;

import dev.primacy.api.v1.AuditServiceGrpc;
import dev.primacy.api.v1.CertificateServiceGrpc;
import dev.primacy.api.v1.HandoverServiceGrpc;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.RecordResponse;
import dev.primacy.api.v1.RecoveryServiceGrpc;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.core.cluster.Entry;
import dev.primacy.manager.adoption.AdoptHandler;
import dev.primacy.manager.adoption.ReleaseHandler;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.agents.PoolerStreams;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.group.DissolveGroupHandler;
import dev.primacy.manager.group.GroupChanges;
import dev.primacy.manager.group.HandoverHandler;
import dev.primacy.manager.pause.PauseHandler;
import dev.primacy.manager.pause.ResumeHandler;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.revocation.RevocationHandler;
import dev.primacy.manager.rpc.RequestRouter;
import dev.primacy.manager.tracking.DismissHandler;
import dev.primacy.wire.OperationMapper;
import io.grpc.BindableService;
import java.util.List;
import java.util.stream.Stream;

/** The table that names the handler of each request. */
public record RequestRoutes(
    ManagerSettings settings,
    JoinedGroup group,
    PeerManagers peers,
    ReplicatedClusters clusters,
    AgentStreams agents,
    PoolerStreams poolers,
    StatusQueries queries,
    DissolveGroupHandler leaveGroup,
    RevocationHandler revocations) {

  /** Adds all handlers to the router, and returns the services that it then serves. */
  public List<BindableService> addTo(RequestRouter router) {
    addForClusters(router);
    addForManagers(router);
    return Stream.of(
            OperatorServiceGrpc.getServiceDescriptor(),
            HandoverServiceGrpc.getServiceDescriptor(),
            RecoveryServiceGrpc.getServiceDescriptor(),
            CertificateServiceGrpc.getServiceDescriptor(),
            AuditServiceGrpc.getServiceDescriptor())
        .map(router::bindService)
        .toList();
  }

  private void addForClusters(RequestRouter router) {
    var switchover =
        new SwitchoverHandler(
            clusters,
            new ServerInspections(clusters, agents),
            agents::details,
            agents::requestPeerProbe,
            agents::requestPrewarm,
            poolers::listSwitchoverWarnings);
    var deletion = new DeleteClusterHandler(settings.id(), clusters, agents, peers);
    var handover = new HandoverHandler(request -> router.call(getSwitchoverMethod(), request));
    router.add(getStatusMethod(), queries::buildStatus);
    router.add(getExplainMethod(), queries::explain);
    router.add(getHistoryMethod(), request -> queries.buildHistory(request.getCluster()));
    var upgrade = new FinishUpgradeHandler(group, peers, agents, clusters);
    router.add(
        getCreateClusterMethod(), new CreateClusterHandler(clusters, agents, upgrade)::handle);
    var configuration = new ConfigurationHandler(clusters, agents);
    router.add(getGetConfigurationMethod(), configuration::get);
    router.add(getChangeConfigurationMethod(), configuration::change);
    var move = new SiteMoveHandler(clusters, agents, poolers, configuration);
    router.add(OperatorServiceGrpc.getGetSiteMethod(), move::get);
    router.add(OperatorServiceGrpc.getHandOverSiteMethod(), move::handOver);
    var role = new SiteRoleHandler(clusters, agents, configuration);
    router.add(OperatorServiceGrpc.getPromoteSiteMethod(), role::promote);
    router.add(OperatorServiceGrpc.getFollowSiteMethod(), role::follow);
    router.add(getAdoptMethod(), new AdoptHandler(clusters, agents)::handle);
    router.add(getReleaseMethod(), new ReleaseHandler(clusters)::handle);
    router.add(getDeleteClusterMethod(), deletion::handle);
    router.add(getConnectedAgentsMethod(), deletion::listConnectedAgents);
    router.add(getSwitchoverMethod(), switchover::handle);
    router.add(getHandOverMethod(), handover::handle);
    router.add(getFailoverMethod(), new ForcedFailoverHandler(clusters)::handle);
    router.add(getPauseMethod(), new PauseHandler(clusters)::handle);
    router.add(getResumeMethod(), new ResumeHandler(clusters)::handle);
    router.add(getRestartServerMethod(), new ServerRestartHandler(clusters, agents)::handle);
    router.add(getReloadMethod(), new ReloadHandler(clusters, agents)::handle);
    var verification = new VerificationHandler(clusters, agents);
    router.add(getVerifyBackupMethod(), verification::start);
    router.add(getGetVerificationMethod(), verification::get);
    router.add(getCancelVerificationMethod(), verification::cancel);
    router.add(getReinitNodeMethod(), new ReinitHandler(clusters)::handle);
    router.add(getRemoveNodeMethod(), new RemoveNodeHandler(clusters)::handle);
    var dismissal = new DismissHandler(clusters, group.log()::state, poolers::listStatuses);
    router.add(OperatorServiceGrpc.getDismissMethod(), dismissal::handle);
  }

  private void addForManagers(RequestRouter router) {
    var changes = new GroupChanges(settings, group, peers);
    var recovery =
        new ClusterRecovery(
            agents::collectLastReports,
            agents.questions()::fetchRecordCopies,
            agents::send,
            id -> group.log().state().find(id),
            clusters);
    router.add(getAddManagerMethod(), changes::add);
    router.add(getReplaceManagerMethod(), changes::replace);
    router.add(getRemoveManagerMethod(), changes::remove);
    router.add(
        RecoveryServiceGrpc.getFinishUpgradeMethod(),
        new FinishUpgradeHandler(group, peers, agents, clusters)::handle);
    router.add(getLeaveGroupMethod(), leaveGroup::handle);
    router.add(getRecoverClusterMethod(), recovery::handle);
    router.add(CertificateServiceGrpc.getRevokeCertificateMethod(), revocations::revoke);
    router.add(CertificateServiceGrpc.getListCertificatesMethod(), _ -> revocations.list());
    router.add(getRecordMethod(), this::addToHistory);
  }

  private RecordResponse addToHistory(RequestRecord request) {
    clusters.commit(new Entry.Change.RecordRequest(OperationMapper.read(request)));
    return RecordResponse.getDefaultInstance();
  }
}
