package dev.primacy.manager.operator;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ConnectedAgentsResponse;
import dev.primacy.core.id.ManagerId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class DeleteClusterHandlerTest {

  private static final ConnectedAgentsResponse NONE =
      ConnectedAgentsResponse.newBuilder().setComplete(true).build();

  @Test
  void anAgentThatOnlyAFollowerHearsPreventsTheDeletion() {
    assertThat(obstacle(Optional.of(NONE))).isEmpty();
    assertThat(obstacle(Optional.of(NONE.toBuilder().addNodes("b").build())))
        .contains("connected for b", "systemctl disable");
  }

  @Test
  void aManagerThatCannotTellPreventsIt() {
    assertThat(obstacle(Optional.empty())).contains("m2 does not answer");
    assertThat(obstacle(Optional.of(NONE.toBuilder().setComplete(false).build())))
        .contains("m2 has just started");
  }

  private static String obstacle(Optional<ConnectedAgentsResponse> follower) {
    return DeleteClusterHandler.findObstacle(
            new TreeMap<>(
                Map.of(new ManagerId("m1"), Optional.of(NONE), new ManagerId("m2"), follower)))
        .orElse("");
  }
}
