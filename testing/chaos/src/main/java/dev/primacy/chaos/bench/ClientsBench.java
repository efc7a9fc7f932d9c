package dev.primacy.chaos.bench;

import dev.primacy.chaos.ChaosCluster;
import dev.primacy.chaos.ClusterUnderTest;
import dev.primacy.chaos.PooledWriter;
import dev.primacy.client.PrimacyDataSource;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.os.WallClock;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.postgresql.ds.PGSimpleDataSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares Primacy's data source with the driver's own list of hosts, in the same failovers. */
@Command(
    name = "clients",
    mixinStandardHelpOptions = true,
    description = {
      "Cuts the power of the primary's host, and measures when two applications with HikariCP write again.",
      "One uses PrimacyDataSource without any timeout. The other uses the JDBC URL of 'primacy dsn'."
    })
public final class ClientsBench extends OneClusterBench {
  @Option(names = "--trials", paramLabel = "N", description = "How many failovers. Default: 10.")
  private int trials = 10;

  @Option(
      names = "--socket-timeout",
      paramLabel = "SECONDS",
      description = "After how long the URL's connections give a statement up. Default: 1.")
  private int socketTimeout = 1;

  @Override
  void checkOptions() {
    requireAtMost("--trials", trials, 1000);
    requireAtMost("--socket-timeout", socketTimeout, 30);
  }

  @Override
  boolean needsNetworks() {
    return true;
  }

  public static PrimacyDataSource dataSource(ChaosCluster cluster) {
    PrimacyDataSource source = new PrimacyDataSource();
    source.setManagers(
        cluster.plan().managerAddresses().stream()
            .map(Address::toString)
            .collect(Collectors.joining(",")));
    source.setCluster(cluster.plan().cluster().toString());
    source.setDatabaseName(cluster.connectionString().database());
    source.setUser(cluster.connectionString().user());
    source.setPassword(cluster.connectionString().password());
    return source;
  }

  @Override
  public boolean measure(ClusterUnderTest testbed) {
    ChaosCluster cluster = testbed.cluster();
    PGSimpleDataSource hostList = new PGSimpleDataSource();
    hostList.setUrl(cluster.connectionString().toJdbcUrl() + "&socketTimeout=" + socketTimeout);
    List<Gaps> all = new ArrayList<>();
    try (PrimacyDataSource source = dataSource(cluster);
        PooledWriter ours = new PooledWriter(source);
        PooledWriter theirs = new PooledWriter(hostList)) {
      for (int trial = 1; trial <= trials; trial++) {
        all.add(failOver(testbed, ours, theirs));
        out.println("failover " + trial + ": " + all.getLast());
      }
    }
    out.println("median: " + Gaps.percentileOf(all, 50));
    out.println("worst: " + Gaps.percentileOf(all, 100));
    return true;
  }

  private static Gaps failOver(ClusterUnderTest testbed, PooledWriter ours, PooledWriter theirs) {
    ChaosCluster cluster = testbed.cluster();
    long _ = awaitHealthy(cluster);
    NodeId old = cluster.findPrimary();
    Predicate<String> isOld = cluster.plan().node(old).postgres().host()::equals;
    long _ = ours.awaitWrite(isOld, TIMEOUT);
    long _ = theirs.awaitWrite(isOld, TIMEOUT);
    long struck = WallClock.millis();
    ClusterUnderTest.Repair repair = testbed.cutPower(old);
    long dataSource = ours.awaitWrite(isOld.negate(), TIMEOUT) - struck;
    long hostList = theirs.awaitWrite(isOld.negate(), TIMEOUT) - struck;
    repair.apply();
    long _ = awaitHealthy(cluster);
    return new Gaps(
        cluster.explain().getOperation().getConfirmedAtMillis() - struck, dataSource, hostList);
  }

  /** Milliseconds since the fault. */
  private record Gaps(long confirmed, long dataSource, long hostList) {
    static Gaps percentileOf(List<Gaps> all, int percent) {
      return new Gaps(
          percentile(all.stream().map(Gaps::confirmed).toList(), percent),
          percentile(all.stream().map(Gaps::dataSource).toList(), percent),
          percentile(all.stream().map(Gaps::hostList).toList(), percent));
    }

    @Override
    public String toString() {
      return "new primary after %d ms, PrimacyDataSource %d ms, list of hosts %d ms"
          .formatted(confirmed, dataSource, hostList);
    }
  }
}
