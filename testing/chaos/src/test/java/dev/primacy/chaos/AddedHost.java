package dev.primacy.chaos;

import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPorts;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A manager on one more host, as its administrator starts it before it is added to the group. */
record AddedHost(String name, String address, Run.Started process) implements AutoCloseable {

  /** Starts it with a configuration that names one manager of the group, and itself. */
  static AddedHost start(ChaosCluster cluster, String name, String host) throws IOException {
    Path directory = Files.createDirectories(cluster.plan().directory().resolve(host));
    List<String> own = freeAddresses();
    StringBuilder peers = new StringBuilder();
    peers.append(peer(name, own.get(0), own.get(1), own.get(2)));
    for (PlannedManager known : cluster.plan().managers().subList(1, 3)) {
      peers.append(
          peer(
              known.id().name(),
              known.api().toString(),
              known.raft().toString(),
              known.http().toString()));
    }
    Files.writeString(
        directory.resolve("primacy.yaml"),
        """
        manager:
          id: %s
          data_dir: "%s"
          peers:
        %s\
        """
            .formatted(name, directory.resolve("raft"), peers));
    var _ = new NewHost(cluster, directory).givenAway();
    Run.Started process =
        Run.start(cluster, "manager", "--config", directory.resolve("primacy.yaml").toString());
    return new AddedHost(name, own.getFirst(), process);
  }

  /** Waits until the manager's log contains these words. */
  void awaitAdvice(String words) {
    await()
        .atMost(RealCluster.SOON)
        .until(() ->
            Stream.concat(process.said().stream(), process.saidOnError().stream())
                .anyMatch(line -> line.contains(words)));
  }

  private static String peer(String id, String api, String raft, String http) {
    return "    - {id: %s, api: \"%s\", raft: \"%s\", http: \"%s\"}\n"
        .formatted(id, api, raft, http);
  }

  private static List<String> freeAddresses() throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      addresses.add("127.0.0.1:" + TestPorts.reserve());
    }
    return addresses;
  }

  @Override
  public void close() {
    process.close();
  }
}
