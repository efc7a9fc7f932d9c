package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;

/**
 * The segments that another server may need from this node: they are in its history, and it has
 * neither archived them nor got them itself.
 *
 * @param end the number of its first segment that is not complete
 * @param twin the first timeline number under which it has other WAL than this node
 * @param backlog empty if it does not tell what it has archived
 */
record SourceNeeds(
    long systemId,
    SegmentChain chain,
    long end,
    int twin,
    Optional<Backlog> backlog,
    Set<String> waiting) {

  static SourceNeeds read(LocalServerSettings config, Address address, long segmentBytes)
      throws SQLException, IOException {
    CopySource source = new CopySource(config, address);
    CopySource.Identity identity;
    SegmentChain chain;
    try (Connection connection = source.connectForReplication()) {
      identity = CopySource.identifySystem(connection);
      chain =
          new SegmentChain(CopySource.readLineage(connection, identity.timeline()), segmentBytes);
    }

    Optional<Backlog> backlog = Optional.empty();
    Set<String> waiting = Set.of();
    if (source.mayReadFiles()) {
      try (PeerWal peer = new PeerWal(config, address)) {
        backlog = peer.readBacklog(chain).filter(its -> chain.hasTimelineOf(its.next()));
        waiting = peer.listWaiting().listNames();
      }
    }

    return new SourceNeeds(
        identity.systemId(),
        chain,
        chain.toSegmentNumber(identity.end()),
        source.findTwinTimeline(config.directory().historyFiles(), 1).orElse(Integer.MAX_VALUE),
        backlog,
        waiting);
  }

  /** Is false from the segment of a fork on, because the chain has other names there. */
  boolean includes(String segment) {
    return chain.contains(segment)
        && chain.toSegmentNumber(segment) < end
        && WalFileNames.parseTimeline(segment) < twin
        && backlog.map(its -> its.needsArchiving(chain, segment)).orElse(true)
        && !waiting.contains(segment);
  }
}
