package dev.primacy.manager.rpc;

import com.google.protobuf.Message;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.manager.diagnostics.CertificateDiagnostics;
import dev.primacy.tls.CertificateLimits;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Removes from the managers' answers what a limited certificate may not see. */
public record ResponseFilter(CertificateLimits limits) {

  /** Whether the request may leave its cluster open, because its answer is filtered here. */
  static boolean filtersAnswerTo(Message request) {
    return request instanceof StatusRequest
        || request instanceof GetTopologyRequest
        || request instanceof WatchTopologyRequest;
  }

  /** Returns nothing if the whole message is about another cluster. */
  Optional<Message> filter(Message answer) {
    if (limits.equals(CertificateLimits.NONE)) {
      return Optional.of(answer);
    }
    return switch (answer) {
      case StatusResponse status -> Optional.of(filter(status));
      case HistoryResponse history -> Optional.of(filter(history));
      case GetTopologyResponse all ->
          Optional.of(
              all.toBuilder()
                  .clearClusters()
                  .addAllClusters(
                      filterByAllowedCluster(all.getClustersList(), each -> each.getCluster()))
                  .build());
      case WatchTopologyResponse event
          when event.hasTopology() && !limits.allowsCluster(event.getTopology().getCluster()) ->
          Optional.empty();
      case GetConfigurationResponse configuration when limits.isReadOnly() ->
          Optional.of(redactSecrets(configuration));
      default -> Optional.of(answer);
    };
  }

  public StatusResponse filter(StatusResponse status) {
    return status.toBuilder()
        .clearClusters()
        .addAllClusters(filterByAllowedCluster(status.getClustersList(), each -> each.getName()))
        .clearSummaries()
        .addAllSummaries(filterByAllowedCluster(status.getSummariesList(), each -> each.getName()))
        .clearDiagnostics()
        .addAllDiagnostics(
            status.getDiagnosticsList().stream()
                .filter(
                    each -> each.getCluster().isEmpty() || limits.allowsCluster(each.getCluster()))
                .toList())
        .clearLost()
        .addAllLost(filterByAllowedCluster(status.getLostList(), each -> each.getName()))
        .clearCertificates()
        .addAllCertificates(
            status.getCertificatesList().stream()
                .filter(each ->
                    CertificateDiagnostics.findCluster(each)
                        .map(limits::allowsCluster)
                        .orElse(true))
                .toList())
        .build();
  }

  /**
   * Keeps only the requests about allowed clusters. Requests about the managers and about
   * certificates belong to no cluster.
   */
  private HistoryResponse filter(HistoryResponse history) {
    return history.toBuilder()
        .clearRequests()
        .addAllRequests(
            filterByAllowedCluster(history.getRequestsList(), each -> each.getCluster()))
        .build();
  }

  /** Rewrites the refusal of an unknown cluster, because its text lists all known clusters. */
  Refusal filter(Refusal refusal) {
    String cluster = refusal.details().get("cluster");
    if (refusal.reason() != Refusal.Reason.UNKNOWN_CLUSTER || cluster == null) {
      return refusal;
    }
    return limits.allowsCluster(cluster)
        ? Refusal.of(
                refusal.reason(),
                "no cluster is named '%1$s'; to create it: primacy cluster create %1$s"
                    .formatted(cluster))
            .withDetail("cluster", cluster)
        : Refusal.of(refusal.reason(), "the list of clusters has changed; subscribe again");
  }

  private static GetConfigurationResponse redactSecrets(GetConfigurationResponse configuration) {
    GetConfigurationResponse.Builder shown = configuration.toBuilder();
    for (ConfigurationSetting.Builder setting : shown.getSettingsBuilderList()) {
      List<String> values =
          setting.getValuesList().stream()
              .map(value -> ConfigurationDiff.redactSecret(setting.getKey(), value))
              .toList();
      setting.clearValues().addAllValues(values);
    }
    return shown.build();
  }

  private <T> List<T> filterByAllowedCluster(List<T> all, Function<T, String> cluster) {
    return all.stream().filter(each -> limits.allowsCluster(cluster.apply(each))).toList();
  }
}
