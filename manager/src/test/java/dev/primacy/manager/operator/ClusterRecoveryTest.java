package dev.primacy.manager.operator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.id.ClusterId;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests what an operator is told if the cluster's record cannot be recovered. */
final class ClusterRecoveryTest {
  @Test
  void theAdviceToAdoptComesAfterItsRisk() {
    assertThatThrownBy(() -> ClusterRecovery.buildPlan(new ClusterId("orders"), List.of()))
        .hasMessageMatching(".*silent host may hold the newest commits.*create orders --adopt");
  }
}
