package dev.primacy.manager.rpc;

import dev.primacy.api.Refusal;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateId;
import dev.primacy.tls.CertificateRole;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limits the open calls of each certificate, and the size of their requests, over all its
 * connections. Managers have no limit, because they forward the requests of all others.
 *
 * <p>A revocation does not end a silent call. If the limit were for the holder's name, the thief of
 * a revoked certificate could keep its replacement out.
 */
final class CallLimit {

  /**
   * The limit on the total size of one certificate's open requests. A parsed request can take 50
   * times its size on the heap.
   */
  static final int MAX_REQUEST_BYTES = 1 << 20;

  private enum Kind {
    /**
     * The limit is below a manager's 6,000 subscribers, so that one certificate cannot take all
     * places.
     */
    ON_SHARED_THREADS(5500),
    /** Each such call takes a thread, which parses the request before its size is counted. */
    ON_OWN_THREAD(10),
    /**
     * The limit is half of the calls that the connection to the leader allows, because that
     * connection also carries pings and probes.
     */
    TO_LEADER(ApiPort.CALLS_PER_CONNECTION / 2);

    final int max;

    Kind(int max) {
      this.max = max;
    }

    static Kind of(MethodDescriptor<?, ?> method) {
      if (method.getType().serverSendsOneMessage() && CallRules.of(method).onLeader()) {
        return TO_LEADER;
      }
      return ApiPort.findExecutor(method).isPresent() ? ON_SHARED_THREADS : ON_OWN_THREAD;
    }
  }

  private record Key(CertificateId certificate, Kind kind) {}

  // Guarded by this.
  private final Map<Key, Integer> calls = new HashMap<>();
  private final Map<CertificateId, Integer> requestBytes = new HashMap<>();

  /** Returns the permit for a new call; empty if its certificate has too many. */
  synchronized Optional<Permit> tryAcquire(
      CertificateId certificate, MethodDescriptor<?, ?> method) {
    Key key = new Key(certificate, Kind.of(method));
    if (isLimited(certificate) && calls.getOrDefault(key, 0) >= key.kind().max) {
      return Optional.empty();
    }
    add(calls, key, 1);
    return Optional.of(new Permit(key));
  }

  private static boolean isLimited(CertificateId certificate) {
    return certificate.holder().role() != CertificateRole.MANAGER;
  }

  private static <K> void add(Map<K, Integer> sums, K key, int amount) {
    if (sums.merge(key, amount, Integer::sum) == 0) {
      sums.remove(key);
    }
  }

  static Refusal buildRefusal(CertificateHolder holder) {
    return Refusal.of(
        Refusal.Reason.OVERLOADED,
        "nothing was done: the certificate of %s has too many or too large calls open on this manager; try again, or use another certificate"
            .formatted(holder));
  }

  /** What one open call counts for. */
  final class Permit {
    private final Key key;
    private int bytes; // guarded by the limit

    private Permit(Key key) {
      this.key = key;
    }

    /** Counts the call's largest request until its end, because a service may keep any of them. */
    boolean tryCountRequest(int size) {
      synchronized (CallLimit.this) {
        int more = Math.max(0, size - bytes);
        if (isLimited(key.certificate())
            && requestBytes.getOrDefault(key.certificate(), 0) + more > MAX_REQUEST_BYTES) {
          return false;
        }
        add(requestBytes, key.certificate(), more);
        bytes += more;
        return true;
      }
    }

    void release() {
      synchronized (CallLimit.this) {
        add(requestBytes, key.certificate(), -bytes);
        add(calls, key, -1);
      }
    }
  }
}
