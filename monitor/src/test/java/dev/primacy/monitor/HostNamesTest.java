package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.id.Address;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HostNamesTest {
  private static final Address PRIMARY = new Address("pg1", 5432);

  private volatile CompletableFuture<Optional<String>> answer =
      CompletableFuture.completedFuture(Optional.of("10.0.0.1"));
  private final HostNames names = new HostNames(_ -> answer.join());

  @Test
  void theLastAddressOutlivesItsNameAndTheNameServer() {
    assertThat(names.getLastResolved(PRIMARY)).contains(new Address("10.0.0.1", 5432));

    answer = CompletableFuture.completedFuture(Optional.empty());
    assertThat(names.resolveNow(PRIMARY)).isEmpty();
    answer = new CompletableFuture<>();
    assertThat(names.resolveNow(PRIMARY)).isEmpty();
    assertThat(names.getLastResolved(PRIMARY)).contains(new Address("10.0.0.1", 5432));

    answer.complete(Optional.of("10.0.0.2"));
    await().until(() -> names.getLastResolved(PRIMARY).orElseThrow().host().equals("10.0.0.2"));
  }
}
