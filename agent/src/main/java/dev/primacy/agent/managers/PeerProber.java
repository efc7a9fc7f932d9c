package dev.primacy.agent.managers;

import dev.primacy.api.v1.PeerProbed;
import dev.primacy.api.v1.ProbePeer;
import dev.primacy.core.id.Address;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.monitor.ConnectionProbe;
import dev.primacy.monitor.HostNames;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.wire.ApiEnums;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Checks for the managers whether another node is reachable from this host. Only one probe of a
 * node runs at a time, because all managers ask for the same ones. Its result goes to all of them.
 */
public final class PeerProber {

  private final Consumer<PeerProbed> answers;
  private final Predicate<String> refusesCertificateOf;
  private final Metrics metrics;
  private final HostNames names = new HostNames();
  private final ConnectionProbe probe = ConnectionProbe.DEFAULT;
  private final Set<Address> underWay = ConcurrentHashMap.newKeySet();

  public PeerProber(
      Consumer<PeerProbed> answers, Predicate<String> refusesCertificateOf, Metrics metrics) {
    this.refusesCertificateOf = refusesCertificateOf;
    this.answers = answers;
    this.metrics = metrics;
  }

  public void handle(ProbePeer query) {
    Address.parse(query.getAddress())
        .filter(underWay::add)
        .ifPresent(address -> TaskSupervisor.spawn("ask", () -> runProbe(query, address)));
  }

  private void runProbe(ProbePeer query, Address address) {
    try {
      long since = System.nanoTime();
      // This node's PostgreSQL could not connect to a name without an address either.
      names
          .resolveNow(address)
          .map(probe::probe)
          .orElse(Optional.of(Answer.TIMED_OUT))
          .ifPresent(answer -> {
            metrics.recordDuration(
                AgentMetric.PROBE,
                Duration.ofNanos(System.nanoTime() - since),
                answer.name().toLowerCase(Locale.ROOT));
            boolean unverified =
                answer.isFromServer() && refusesCertificateOf.test(query.getNode());
            sendResult(query, unverified ? Answer.UNVERIFIED : answer);
          });
    } finally {
      underWay.remove(address);
    }
  }

  private void sendResult(ProbePeer query, Answer answer) {
    answers.accept(
        PeerProbed.newBuilder()
            .setNode(query.getNode())
            .setAnswer(ApiEnums.PROBE_ANSWER.write(answer))
            .build());
  }
}
