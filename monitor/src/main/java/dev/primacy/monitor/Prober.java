package dev.primacy.monitor;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.ProbeResult.Answer;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Probes servers over new connections for a manager, each in its own virtual thread. It limits the
 * number of probes, so that thousands of suspected nodes do not cause an overload. Each server has
 * at most one probe at a time. Beyond the limit, the servers take turns: otherwise those that stay
 * down could keep all others from being probed, and so from their failovers.
 */
public final class Prober {

  // A probe of a silent server takes 0.8 s. With this limit, each of 1,000 silent servers gets a
  // new result while its last result is still valid.
  static final int MAX_CONCURRENT = 512;

  private final ManagerId observer;
  private final HostNames names = new HostNames();
  private final BiFunction<ConnectionProbe, Address, Optional<Answer>> probeOnce;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT, true);
  private final ConcurrentHashMap<Address, Boolean> busy = new ConcurrentHashMap<>();

  public Prober(ManagerId observer) {
    this(observer, ConnectionProbe::probe);
  }

  /**
   * @param probeOnce probes one address once, within a time limit
   */
  Prober(ManagerId observer, BiFunction<ConnectionProbe, Address, Optional<Answer>> probeOnce) {
    this.observer = observer;
    this.probeOnce = probeOnce;
  }

  /**
   * Begins a probe and passes its result to {@code result} later. Does nothing if this address is
   * already being probed, or waits for its turn.
   */
  public void probe(Address address, ConnectionProbe limits, Consumer<ProbeResult> result) {
    if (busy.putIfAbsent(address, true) != null) {
      return;
    }
    Thread.ofVirtual()
        .name("probe")
        .start(() -> {
          permits.acquireUninterruptibly();
          try {
            names
                .getLastResolved(address)
                .flatMap(found -> probeOnce.apply(limits, found))
                .ifPresent(a -> result.accept(new ProbeResult(observer, a, now())));
          } finally {
            permits.release();
            busy.remove(address);
          }
        });
  }

  /** Notes the IP address of a server, so that it can be probed even if its name vanishes. */
  public void prefetchAddress(Address address) {
    names.prefetch(address);
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }
}
