package dev.primacy.manager.rpc;

import dev.primacy.core.id.Address;
import java.io.IOException;

/**
 * Starts one of the manager's network services on its port. If the port cannot be opened, the error
 * names the address, the reason and the setting.
 */
public final class PortOpener {

  /** Starts a server that listens on the port. */
  @FunctionalInterface
  public interface Start<T> {
    T start() throws IOException;
  }

  private PortOpener() {}

  /**
   * @param key the setting in the manager's entry of {@code manager.peers} that holds the address
   */
  public static <T> T open(Address address, String key, Start<T> start) throws IOException {
    try {
      return start.start();
    } catch (IOException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "cannot listen on %s: %s; free that port, or choose another one (manager.peers: %s)"
              .formatted(address, cause.getMessage(), key),
          e);
    }
  }
}
