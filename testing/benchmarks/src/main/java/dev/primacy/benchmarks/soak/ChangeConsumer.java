package dev.primacy.benchmarks.soak;

import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChangeStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Optional;

/**
 * Keeps a copy of the table from a logical slot. It copies the table again only where the guide
 * demands that.
 */
final class ChangeConsumer implements AutoCloseable {
  private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

  private final SoakCluster site;
  private final Workload workload;
  private Optional<ChangeStream> stream = Optional.empty();
  private BitSet copied = new BitSet();
  private boolean hasFailoverSlot;
  private long epoch;
  private int copies;

  ChangeConsumer(SoakCluster site, Workload workload) {
    this.site = site;
    this.workload = workload;
  }

  /** Creates a new slot, and copies the table. */
  void subscribe() throws SQLException {
    close();
    int version = Integer.parseInt(site.executeOnPrimary("show server_version_num"));
    hasFailoverSlot = version >= 170_007 && version != 180_000;
    epoch = site.fetchStatus().getEpoch();
    Check.CONSUMER.await(
        "its old slot cannot be dropped",
        () ->
            !site.executeOnAll(
                    "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_type = 'logical'"
                        + (hasFailoverSlot ? " and not (synced and pg_is_in_recovery())" : ""))
                .isEmpty());
    copies++;
    site.executeOnPrimary(
        "select pg_create_logical_replication_slot('%s', 'test_decoding'%s)"
            .formatted(slot(), hasFailoverSlot ? ", failover => true" : ""));
    copied = readTable();
    stream = Optional.of(ChangeStream.start(site.cluster.connectionString(), slot(), MAX_SILENCE));
  }

  private String slot() {
    return "consumer_" + copies;
  }

  private BitSet readTable() throws SQLException {
    return workload.readRows(site.layout.node(site.cluster.findPrimary()).postgres());
  }

  /**
   * Subscribes again if PostgreSQL's version or the policy cannot carry the slot to the current
   * primary. A slot that has survived a failover must go on without a gap.
   */
  void followPrimary(boolean isAsync) throws SQLException {
    if (hasFailoverSlot
        ? isAsync && site.hasFailedOverSince(epoch) && !hasUsableSlot(site.cluster.findPrimary())
        : site.fetchStatus().getEpoch() != epoch) {
      subscribe();
    }
    epoch = site.fetchStatus().getEpoch();
  }

  void requireEqualRows() throws SQLException {
    Check.CONSUMER.require(
        hasUsableSlot(site.cluster.findPrimary()), "the primary has lost its slot");
    BitSet rows = readTable();
    Check.CONSUMER.await(
        "it is still behind",
        () -> {
          CommitLedger.requireAll(
              Check.CONSUMER,
              rows,
              collectRows(),
              "are missing (last error: %s)".formatted(stream.orElseThrow().lastError()));
          return true;
        });
    // A commit can reach the consumer a moment before sessions see it.
    BitSet seen = collectRows();
    Check.CONSUMER.await(
        "it has seen commits that were taken back",
        () -> {
          CommitLedger.requireAll(Check.CONSUMER, seen, readTable(), "are not in the table");
          return true;
        });
  }

  private BitSet collectRows() {
    BitSet rows = (BitSet) copied.clone();
    stream.orElseThrow().ids().forEach(rows::set);
    return rows;
  }

  /** Waits until the slot would survive the next fault. A cascading standby has no copy of it. */
  void awaitSlotCopies() {
    Check.HEALS.await(
        "a standby has no copy of the consumer's slot",
        () ->
            !hasFailoverSlot
                || site.fetchStatus().getNodesList().stream()
                    .filter(node -> node.getUpstream().isEmpty())
                    .allMatch(node -> hasUsableSlot(new NodeId(node.getName()))));
  }

  private boolean hasUsableSlot(NodeId node) {
    return site.execute(
            node,
            "select slot_name from pg_replication_slots where not temporary and wal_status <> 'lost'")
        .lines()
        .anyMatch(slot()::equals);
  }

  String describe() {
    return "the consumer copied the table again %d times%s"
        .formatted(
            Math.max(0, copies - 1),
            hasFailoverSlot ? "" : " (this PostgreSQL has no usable failover slots)");
  }

  @Override
  public void close() {
    stream.ifPresent(ChangeStream::close);
  }
}
