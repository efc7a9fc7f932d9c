package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import java.util.List;

/**
 * Says where the processes of a local cluster run: all on loopback, or on simulated hosts whose
 * network can be cut.
 */
public interface HostPlacement {

  /**
   * Returns the address on which a service listens.
   *
   * @param host the host's number from 0. A manager and a node with the same number share a host
   * @param port the service's usual port on the first host
   */
  Address address(int host, int port);

  /** Returns the words to put before a command so that it runs on the host. */
  List<String> commandPrefix(int host);
}
