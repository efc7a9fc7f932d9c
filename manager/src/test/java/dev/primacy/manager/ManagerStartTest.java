package dev.primacy.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPorts;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ManagerStartTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir private Path directory;

  /** The first sign of life tells systemd that the manager is ready. */
  @Test
  void aManagerListensFromItsFirstSignOfLifeOnAlsoWhileItFormsAGroup() throws Exception {
    List<ManagerSettings.Peer> peers = new ArrayList<>();
    for (String name : List.of("m1", "m2")) {
      peers.add(new ManagerSettings.Peer(new ManagerId(name), reserve(), reserve(), reserve()));
    }
    Address api = peers.getFirst().api();
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    Future<Manager> first = start("m1", peers, () -> ready.complete(true));
    assertThat(ready).succeedsWithin(LIMIT);
    Future<Manager> second = start("m2", peers, () -> {});
    List<Boolean> attempts = new ArrayList<>();

    await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> {
          attempts.add(accepts(api));
          return first.isDone() && second.isDone();
        });

    try (var _ = first.get();
        var _ = second.get()) {
      assertThat(attempts).containsOnly(true);
    }
  }

  private Future<Manager> start(
      String name, List<ManagerSettings.Peer> peers, Runnable onIteration) {
    var settings =
        new ManagerSettings(new ManagerId(name), directory.resolve(name), peers, Optional.empty());
    var start = new FutureTask<>(() -> Manager.start(settings, onIteration));
    Thread.ofPlatform().daemon().start(start);
    return start;
  }

  private static boolean accepts(Address address) {
    try (var _ = new Socket(address.host(), address.port())) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static Address reserve() throws IOException {
    return new Address("127.0.0.1", TestPorts.reserve());
  }
}
