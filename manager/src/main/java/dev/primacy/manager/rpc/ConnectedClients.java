package dev.primacy.manager.rpc;

import com.google.protobuf.Message;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.core.id.Names;
import dev.primacy.os.WallClock;
import dev.primacy.ports.CallerIdentity;
import dev.primacy.tls.CertificateRole;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows the certificates of the pooler adapters and applications that have a call open. Such a call
 * outlasts its certificate, so the holder would notice the expiry only when it has to reconnect.
 */
public final class ConnectedClients implements ServerInterceptor {

  private static final int MAX_LISTED = 100;

  /** One open call. Its cluster is empty if it follows all clusters that its certificate allows. */
  private record Client(CallerIdentity caller, String cluster, String host) {

    List<String> listClusters() {
      return cluster.isEmpty() && !caller.limits().allowsAllClusters()
          ? caller.limits().clusters()
          : List.of(cluster);
    }
  }

  private final Map<ServerCall<?, ?>, Client> calls = new ConcurrentHashMap<>();

  /** Returns the same service, whose callers are listed here. */
  public BindableService watch(BindableService service) {
    return () -> ServerInterceptors.intercept(service, this);
  }

  /** Returns for each holder and cluster the overdue certificate that expires first. */
  public List<CertificateStatus> listExpiringCertificates() {
    Instant now = WallClock.now();
    Set<List<String>> named = new HashSet<>();
    List<CertificateStatus> found = new ArrayList<>();
    for (Client client : listExpiring(now)) {
      String holder = client.caller().holder().toString();
      for (String cluster : client.listClusters()) {
        if (found.size() < MAX_LISTED && named.add(List.of(holder, cluster))) {
          found.add(
              CertificateStatus.newBuilder()
                  .setHolder(holder)
                  .setRemainingSeconds(Duration.between(now, client.caller().expiry()).toSeconds())
                  .setRenewalOverdue(true)
                  .setCluster(cluster)
                  .setHost(client.host())
                  .build());
        }
      }
    }
    return found;
  }

  private List<Client> listExpiring(Instant now) {
    return calls.values().stream()
        .filter(client -> now.isAfter(client.caller().renewalDeadline()))
        .sorted(
            Comparator.comparing((Client client) -> client.caller().expiry())
                .thenComparing(Client::host))
        .toList();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall.Listener<Q> served = next.startCall(call, headers);
    return CallerCheck.currentIdentity()
        .filter(caller -> caller.holder().role() == CertificateRole.CLIENT)
        .map(caller -> track(call, caller, served))
        .orElse(served);
  }

  private <Q> ServerCall.Listener<Q> track(
      ServerCall<Q, ?> call, CallerIdentity caller, ServerCall.Listener<Q> served) {
    String host = CallerCheck.readRemoteHost(call);
    return new SimpleForwardingServerCallListener<>(served) {
      @Override
      public void onMessage(Q request) {
        String cluster = GuardedCall.readClusterName((Message) request);
        if (cluster.isEmpty() || Names.isName(cluster)) {
          calls.put(call, new Client(caller, cluster, host));
        }
        super.onMessage(request);
      }

      @Override
      public void onCancel() {
        calls.remove(call);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        calls.remove(call);
        super.onComplete();
      }
    };
  }
}
