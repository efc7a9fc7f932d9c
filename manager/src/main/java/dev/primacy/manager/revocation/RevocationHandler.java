package dev.primacy.manager.revocation;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ListCertificatesResponse;
import dev.primacy.api.v1.RevokeCertificateRequest;
import dev.primacy.api.v1.RevokeCertificateResponse;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Revocation;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.group.ManagerStatusMapper;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.os.WallClock;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateRole;
import dev.primacy.wire.RevocationMapper;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Optional;

/** Handles the requests to revoke a certificate, and to list certificates. */
public record RevocationHandler(
    ManagerSettings settings,
    ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
    ReplicatedClusters clusters,
    PeerManagers peers,
    AgentStreams agents,
    SeenCertificates seen) {

  public RevokeCertificateResponse revoke(RevokeCertificateRequest request) {
    if (settings.tls().isEmpty()) {
      throw buildRefusal(
          Refusal.Reason.NOT_READY,
          "these managers use no TLS, so they accept everybody; see docs/guides/security.md");
    }
    CertificateId certificate = parseCertificateId(request.getCertificate());
    // Operators cannot revoke the certificate that they are using, so at least one operator without
    // limits is always left.
    if (certificate.toString().equals(request.getOwnCertificate())) {
      throw buildRefusal(
          Refusal.Reason.NOT_READY,
          "this is the certificate that you are using. Issue a new one (primacy cert issue %s), and revoke the old certificate using the new one"
              .formatted(certificate.holder()));
    }
    Optional<String> obstacle = findObstacle(certificate);
    if (obstacle.isPresent()) {
      throw buildRefusal(Refusal.Reason.NOT_READY, obstacle.get());
    }
    var revocation =
        new Revocation(certificate.toString(), WallClock.millis(), request.getRequestedBy());
    boolean isNew =
        clusters.commit(new Entry.Change.RevokeCertificate(revocation)).result()
            == AllClusters.Outcome.DONE;
    var answer =
        RevokeCertificateResponse.newBuilder().setSummary(isNew ? "revoked" : "revoked already");
    if (isNew && !seen.contains(certificate)) {
      answer.addNotes(
          "%s has not seen this certificate since its start; if you have typed it, compare role, name and serial number again"
              .formatted(settings.id()));
    }
    return answer.addNotes(describeRemainingAccess(certificate.holder().role())).build();
  }

  private static CertificateId parseCertificateId(String text) {
    try {
      return CertificateId.parse(text);
    } catch (IllegalArgumentException e) {
      throw buildRefusal(Refusal.Reason.BAD_MESSAGE, String.valueOf(e.getMessage()));
    }
  }

  private Optional<String> findObstacle(CertificateId certificate) {
    return switch (certificate.holder().role()) {
      case OPERATOR, CLIENT -> Optional.empty();
      case AGENT ->
          Optional.of(certificate.holder().name().split("/", 2)[0])
              .filter(Names::isName)
              .map(ClusterId::new)
              .filter(id -> log.state().find(id).isPresent())
              .flatMap(id ->
                  RevocationCheck.findObstacleForAgent(
                      certificate, clusters.view(id.name()), agents.listCertificates(id)));
      case MANAGER -> {
        var group = ManagerStatusMapper.buildStatus(settings, log.status(), peers);
        List<CertificateStatus> running = group.getCertificatesList();
        yield RevocationCheck.findObstacleForManager(
            certificate,
            group.getManagersList().stream().map(each -> each.getId()).toList(),
            running);
      }
    };
  }

  private static String describeRemainingAccess(CertificateRole role) {
    return switch (role) {
      case OPERATOR, CLIENT ->
          "agents still show their health and metrics to each holder of this certificate";
      case AGENT ->
          "an agent that uses this certificate is rejected until its file is replaced, and a failover may need that node: see primacy check."
              + " Standbys and applications still accept it from a PostgreSQL server";
      case MANAGER ->
          "agents, applications and commands still accept this certificate from whatever answers at a manager's address;"
              + " only a new CA ends that";
    };
  }

  public ListCertificatesResponse list() {
    List<Revocation> logged = log.state().revocations();
    List<String> known = logged.stream().map(Revocation::certificate).toList();
    return ListCertificatesResponse.newBuilder()
        .setAnsweredBy(settings.id().name())
        .addAllRevocations(logged.stream().map(RevocationMapper::write).toList())
        .addAllSeen(seen.all())
        .addAllNotInLog(
            settings.tls().stream()
                .flatMap(own -> own.revoked().all().stream())
                .map(CertificateId::toString)
                .filter(each -> !known.contains(each))
                .toList())
        .build();
  }

  private static StatusRuntimeException buildRefusal(Refusal.Reason reason, String why) {
    return Refusal.of(reason, "nothing was revoked: " + why).toException();
  }
}
