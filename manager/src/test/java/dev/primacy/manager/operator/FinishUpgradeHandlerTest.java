package dev.primacy.manager.operator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.cluster.AllClusters;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class FinishUpgradeHandlerTest {

  private static final int OWN = AllClusters.NEWEST_LEVEL;

  @Test
  void everyProcessMustAnswerWithTheLevelOfTheLeader() {
    check(Optional.of(OWN));
    assertThatThrownBy(() -> check(Optional.empty()))
        .hasMessageContaining("no answer came from manager m3.");
    assertThatThrownBy(() -> check(Optional.of(OWN - 1)))
        .hasMessageContaining("an older version still runs as manager m3.");
    assertThatThrownBy(() -> check(Optional.of(OWN + 1)))
        .hasMessageContaining("runs an older version than manager m3.");
  }

  private static void check(Optional<Integer> third) {
    FinishUpgradeHandler.requireSameLevel(
        new TreeMap<>(Map.of("manager m2", Optional.of(OWN), "manager m3", third)));
  }
}
