package dev.primacy.core.node;

import dev.primacy.core.effect.LocalServer;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Three servers {@code a}, {@code b} and {@code c} of one cluster, real or simulated. The methods
 * stand for the actions of a careless operator, a broken machine and a client.
 */
public interface ContractWorld extends AutoCloseable {

  /** A commit that a client has sent, and that may or may not be acknowledged. */
  interface Commit {
    boolean isAcknowledged();
  }

  /** A reason why a standby does not replay WAL that it still receives. */
  enum Hold {
    /** The replay is paused. */
    PAUSED,
    /** A reader blocks the replay, possibly without end. */
    IN_CONFLICT,
    /** A commit is to be replayed an hour later. */
    DELAYED
  }

  /**
   * Makes {@code a} the first primary of a cluster, with W = 0 loaded, and {@code b} and {@code c}
   * detached copies of it that run.
   */
  void found();

  LocalServer server(String node);

  /** The {@code host:port} at which the other servers reach this one. */
  String address(String node);

  /** Sends a commit with {@code bytes} of WAL. */
  Commit commit(String node, int bytes);

  /** Whether a client that reads on {@code node} sees the commit. */
  boolean shows(String node, Commit commit);

  /** All processes of the server die at once. */
  void crash(String node);

  /** Freezes all processes of the server; its sockets stay open. */
  void freeze(String node);

  void thaw(String node);

  /** Keeps {@code standby} from replaying any further commit of {@code primary}. */
  void holdReplay(Hold hold, String standby, String primary);

  /** Lets the replay go on. */
  void releaseReplay(String standby);

  /** Copies all WAL that {@code primary} has written so far to the archive. */
  void archive(String primary);

  /**
   * Lets {@code standby}, which does not stream, fetch WAL from the archive, as a standby set up by
   * hand may do. Returns when the first of it is on the standby's disk, or was requested without
   * success.
   */
  void restoreFromArchive(String standby);

  /** Makes requests to the archive wait until it answers again. */
  void stallArchive(boolean stalled);

  /**
   * Clears the upstream setting and reloads the configuration, which is not enough to detach a
   * standby.
   */
  void clearUpstreamByReloadAlone(String node);

  /** Tells all agents the names of the nodes, as a manager does. */
  void nameNodes(String... nodes);

  /** Whether the server has this replication slot, and keeps WAL for it. */
  boolean keepsWalFor(String node, String slot);

  /** Lets a primary write more WAL, and remove all older WAL that no slot keeps. */
  void removeWal(String primary);

  /** Promotes the server by hand, without an order. */
  void promoteByHand(String node);

  /**
   * Waits until all WAL of {@code primary} has been sent to {@code standby}, whether it was read
   * there or not.
   */
  void awaitSent(String primary, String standby);

  /** Waits for the condition, and fails if it does not become true. */
  void await(String what, BooleanSupplier condition);

  /** Waits long enough for everything that happens by itself. */
  void pass(Duration time);

  @Override
  void close();
}
