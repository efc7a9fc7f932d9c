package dev.primacy.core.node;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The hosts of the other site, as one agent has found them in the last few seconds. A host that
 * does not answer is in neither list.
 *
 * @param servers those that have this node's major version, and let it log in
 */
public record ObservedSource(List<Server> servers, List<Refusal> refusals) {
  public ObservedSource {
    servers = List.copyOf(servers);
    refusals = List.copyOf(refusals);
  }

  /**
   * One server of the other site.
   *
   * @param address as in {@code source.hosts}
   * @param lineage a timeline without an ID in its history file has the ID 0
   * @param end where its flushed WAL ends
   * @param countsAnyStandby whether it is a primary whose commits this site would acknowledge
   */
  public record Server(
      String address,
      boolean primary,
      long systemId,
      Lineage lineage,
      Lsn end,
      boolean countsAnyStandby) {
    /** Returns where the standby's WAL leaves this server's history; empty if it does not. */
    public Optional<Lsn> findFork(ObservedServer.Standby standby) {
      Lineage history = lineage.withIdsOf(standby.lineage());
      return history.contains(standby.end())
          ? Optional.empty()
          : Optional.of(history.findLastSharedPosition(standby.lineage(), standby.end()).lsn());
    }

    /** Whether a node with these data, or without any, may copy or follow this server. */
    public boolean isUsableFor(OptionalLong ownSystemId) {
      return !countsAnyStandby && ownSystemId.orElse(systemId) == systemId;
    }
  }

  /**
   * A server that runs, and may take writes, but that this node cannot use.
   *
   * @param reason with its remedy, in words for operators: a login, a certificate or a version
   */
  public record Refusal(String address, String reason) {}

  public List<Server> listPrimaries() {
    return servers.stream().filter(Server::primary).toList();
  }

  /** Returns the primary; empty unless there is exactly one. */
  public Optional<Server> findOnlyPrimary() {
    return listPrimaries().size() == 1 ? Optional.of(listPrimaries().getFirst()) : Optional.empty();
  }
}
