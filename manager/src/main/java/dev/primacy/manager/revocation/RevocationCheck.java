package dev.primacy.manager.revocation;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.view.ClusterView;
import dev.primacy.tls.CertificateId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Says why a certificate cannot be revoked yet. A primary whose agent is refused may lose its
 * lease, and stop. A manager that is refused may cost the group its majority, and then no manager
 * renews a lease.
 */
final class RevocationCheck {

  private static final Set<Verdict> FAILED =
      Set.of(Verdict.CRASHED, Verdict.LEASE_EXPIRED, Verdict.UNREACHABLE);

  private RevocationCheck() {}

  /**
   * @param running the certificates of the cluster's agents that are connected now
   */
  static Optional<String> findObstacleForAgent(
      CertificateId certificate, ClusterView view, List<CertificateStatus> running) {
    ClusterState state = view.state();
    Optional<NodeId> node =
        state.nodes().ids().stream()
            .filter(each -> certificate.holder().name().equals(state.id() + "/" + each))
            .findFirst();
    if (node.isEmpty()
        || state.isObserved()
        || state.isPaused()
        || usesOtherCertificate(certificate, running)) {
      return Optional.empty();
    }
    if (changesPrimary(state.operation()) && view.findFreshReport(node.get()).isPresent()) {
      return Optional.of(
          "%1$s is changing its primary, and may need the agent of %2$s for that. Repeat this command afterwards; to see how far it is: primacy explain %1$s"
              .formatted(state.id(), node.get()));
    }
    if (!node.equals(state.primary()) || FAILED.contains(view.judgement().verdict())) {
      return Optional.empty();
    }
    return Optional.of(
        ("%1$s is the primary of %2$s, and could stop if the managers refuse its agent. Give the agent a new certificate"
                + " (primacy cert issue %3$s), restart it, and repeat this command. If you no longer trust the host,"
                + " first move the primary (primacy switchover %2$s), or pause the cluster")
            .formatted(node.get(), state.id(), certificate.holder()));
  }

  private static boolean changesPrimary(Operation operation) {
    return operation instanceof Operation.PreparingSwitchover
        || operation instanceof Operation.StoppingPrimary
        || operation instanceof Operation.ChoosingPrimary
        || operation instanceof Operation.Promoting;
  }

  /**
   * @param members the names of the managers in the group
   * @param running the certificates of the managers that answer now
   */
  static Optional<String> findObstacleForManager(
      CertificateId certificate, List<String> members, List<CertificateStatus> running) {
    String name = certificate.holder().name();
    if (!members.contains(name) || usesOtherCertificate(certificate, running)) {
      return Optional.empty();
    }
    return Optional.of(
        ("the manager %1$s may still use this certificate, and the group needs its vote. Give it a new one (primacy cert issue"
                + " manager %1$s), restart it, and repeat this command. If you no longer trust its host, first: primacy managers remove %1$s")
            .formatted(name));
  }

  /** Whether the holder has started with another certificate. */
  private static boolean usesOtherCertificate(
      CertificateId certificate, List<CertificateStatus> running) {
    return running.stream()
        .anyMatch(each ->
            each.getHolder().equals(certificate.holder().toString())
                && !each.getSerialsList().contains(certificate.serial()));
  }
}
