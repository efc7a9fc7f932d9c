package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.HostDefect;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.os.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RecentInventoryTest {
  @Test
  void aSlowScanIsIncompleteAndAnswersALaterQuestion() {
    CompletableFuture<ServerInventory> scan = new CompletableFuture<>();
    RecentInventory inventory = new RecentInventory(() -> Optional.of(scan.join()), () -> {});
    assertThat(inventory.awaitOrGetLast(Deadline.after(Duration.ZERO)).getIncomplete()).isTrue();
    scan.complete(ServerInventory.getDefaultInstance());
    assertThat(inventory.awaitOrGetLast(Deadline.after(Duration.ofMinutes(1))).getIncomplete())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"50, 1", "1500, 5", "4000, 10"})
  void theLongerAScanTakesTheRarerItIs(long millis, long minutes) {
    assertThat(RecentInventory.computeRest(Duration.ofMillis(millis))).hasMinutes(minutes);
  }

  @Test
  void aFailedScanKeepsTheDefects() {
    var found = ServerInventory.newBuilder().addDefects(HostDefect.getDefaultInstance()).build();
    var scans = List.of(Optional.of(found), Optional.<ServerInventory>empty()).iterator();
    RecentInventory inventory = new RecentInventory(scans::next, () -> {});
    Deadline deadline = Deadline.after(Duration.ofMinutes(1));

    assertThat(inventory.awaitOrGetLast(deadline)).isEqualTo(found);
    assertThat(inventory.awaitOrGetLast(deadline))
        .isEqualTo(found.toBuilder().setIncomplete(true).build());
  }

  @Test
  void aStartedServerCountsAsInspectedOnlyAfterSeveralFailedScans() {
    AtomicInteger scans = new AtomicInteger();
    RecentInventory inventory = new RecentInventory(Optional::empty, scans::incrementAndGet);

    inventory.scanIfDue(7);
    await().until(() -> scans.get() == 1);
    assertThat(inventory.last().incarnation()).isNotEqualTo(7);

    await()
        .until(() -> {
          var _ = inventory.awaitOrGetLast(Deadline.after(Duration.ofMinutes(1)));
          return inventory.last().incarnation() == 7;
        });
  }

  @Test
  void aFullDiskIsNoMissingLocale() {
    assertThat(
            InventoryScan.isNotLoaded(
                new SQLException("FATAL: could not write init file", "XX000")))
        .isFalse();
    assertThat(
            InventoryScan.isNotLoaded(
                new SQLException(
                    "FATAL: database locale is incompatible with operating system", "XX000")))
        .isTrue();
  }
}
