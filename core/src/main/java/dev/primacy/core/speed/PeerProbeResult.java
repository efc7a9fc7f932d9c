package dev.primacy.core.speed;

import dev.primacy.core.id.NodeId;
import java.time.Duration;

/**
 * What an agent has found when it connected to another node's PostgreSQL as a new client. There is
 * no result for an address that has never answered this agent, because a firewall may admit only
 * the applications there.
 *
 * @param address {@code host:port}, for clients or for replication
 * @param lasting how long the probes have had this result. A success counts up to {@link
 *     ClientProbeResult#MAX_LASTING}, and has that at once unless it follows a failure
 */
public record PeerProbeResult(NodeId node, String address, State state, Duration lasting) {

  /** The outcomes of a probe. */
  public enum State {
    /** A new connection was made, and large packets got through in both directions. */
    REACHED,
    /** The port is silent, or refuses or closes the connection. */
    NO_CONNECTION,
    /** The server answers a short message, but not a long one: an MTU black hole. */
    LARGE_PACKETS_LOST
  }

  public boolean hasFailed() {
    return state != State.REACHED;
  }
}
