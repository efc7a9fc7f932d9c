package dev.primacy.core.report;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The hosts of the other site, as one agent has found them in the last few seconds. A host that
 * does not answer is in no list.
 *
 * @param servers those that have this node's major version, and let it log in
 * @param starting the addresses of those that admit nobody, because they start, recover or stop
 * @param archive what the WAL archive holds; only the standby leader checks that, and only while it
 *     finds no usable server
 */
public record ObservedSource(
    List<Server> servers, List<Refusal> refusals, List<String> starting, Archive archive) {

  /** What {@code backup.restore_command} has beyond the standby leader's WAL. */
  public enum Archive {
    /** Nothing of this node's history, or it was not asked. */
    NOTHING_NEWER,
    /** The first check has not ended yet. */
    CHECKING,
    NEWER_WAL,
    /**
     * The archive has a later timeline. It may come from a failover at the source, or from a
     * restored copy.
     */
    LATER_TIMELINE,
    NO_ANSWER,
    /** A timeline of Primacy that begins before the end of this node's WAL. */
    DIVERGED
  }

  public ObservedSource {
    servers = List.copyOf(servers);
    refusals = List.copyOf(refusals);
    starting = List.copyOf(starting);
  }

  /** A site whose archive was not asked. */
  public ObservedSource(List<Server> servers, List<Refusal> refusals, List<String> starting) {
    this(servers, refusals, starting, Archive.NOTHING_NEWER);
  }

  /** A site at which no server is starting. */
  public ObservedSource(List<Server> servers, List<Refusal> refusals) {
    this(servers, refusals, List.of());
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

    /** Whether it has this database, and a later promotion of a site in its history. */
    public boolean isSuccessorOf(OptionalLong ownSystemId, Timeline ownPromotion) {
      return ownSystemId.equals(OptionalLong.of(systemId))
          && lineage.findLastSitePromotion().compareTo(ownPromotion) > 0;
    }

    /** Whether its site was promoted beside a running primary, which the operator let go on. */
    public boolean isBesidePrimary() {
      return lineage.findLastSitePromotion().isBesidePrimary();
    }

    /** Whether it is a primary that was promoted by Primacy, and not by hand. */
    public boolean isOrderedPrimary() {
      return primary && lineage.current().isOrdered();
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

  public ObservedSource withArchive(Archive found) {
    return new ObservedSource(servers, refusals, starting, found);
  }

  public List<Server> listPrimaries() {
    return servers.stream().filter(Server::primary).toList();
  }

  /** Returns the primary; empty unless there is exactly one. */
  public Optional<Server> findOnlyPrimary() {
    return listPrimaries().size() == 1 ? Optional.of(listPrimaries().getFirst()) : Optional.empty();
  }
}
