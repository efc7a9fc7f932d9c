package dev.primacy.pooler;

import dev.primacy.api.v1.Topology;
import dev.primacy.core.id.Address;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The address that a pooler reports for one of its ports. It never waits for a name server. */
public final class PublishedAddress {

  private final BackgroundCheck lookup = new BackgroundCheck("pooler-address");

  /**
   * Returns {@code host:port}, or an empty text while that is unknown.
   *
   * @param bound where the port listens
   */
  public String poll(List<Address> bound, Topology topology) {
    List<Address> nodes = PoolerAdapter.listAddresses(topology);
    Optional<Address> best = bound.stream().min(Comparator.comparing(Address::isLoopback));
    return best.isEmpty() || nodes.isEmpty()
        ? ""
        : lookup
            .poll(() -> PoolerHost.findAddressForClients(best.get(), nodes).map(Address::toString))
            .orElse("");
  }
}
