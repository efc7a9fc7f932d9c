package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerInventory;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RecentInventoryTest {
  @Test
  void aSlowScanIsIncompleteAndAnswersALaterQuestion() {
    CompletableFuture<ServerInventory> scan = new CompletableFuture<>();
    RecentInventory inventory = new RecentInventory(scan::join);
    assertThat(inventory.awaitOrGetLast(Deadline.after(Duration.ZERO)).getIncomplete()).isTrue();
    scan.complete(ServerInventory.getDefaultInstance());
    assertThat(inventory.awaitOrGetLast(Deadline.after(Duration.ofMinutes(1))).getIncomplete())
        .isFalse();
  }
}
