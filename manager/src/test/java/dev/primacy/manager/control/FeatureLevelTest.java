package dev.primacy.manager.control;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class FeatureLevelTest {
  private static final ManagerId OTHER = new ManagerId("m2");

  @Test
  void newKindsOfEntriesWaitForAManagerThatIsOldOrSilent() {
    for (Optional<PingResponse> answer : List.of(level(1), Optional.<PingResponse>empty())) {
      assertThatThrownBy(() -> ReplicatedClusters.requireUpgraded(OTHER, answer))
          .hasMessageContaining("first start m2 with this version");
    }
    ReplicatedClusters.requireUpgraded(OTHER, level(AllClusters.NEWEST_LEVEL));
  }

  private static Optional<PingResponse> level(int level) {
    return Optional.of(PingResponse.newBuilder().setFeatureLevel(level).build());
  }
}
