package dev.primacy.manager.fences;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class SurvivingManagersTest {

  private static final NodeSettings ON_HOST_1 = NodeSettings.forAddress("pg1:5432");

  private static SurvivingManagers seenBy(String leader, long thirdSilentMillis) {
    return SurvivingManagers.of(
        new ManagerId(leader),
        List.of(member(1, 0), member(2, 0), member(3, thirdSilentMillis)),
        List.of(ON_HOST_1));
  }

  private static LogStatus.Member member(int number, long silentMillis) {
    return new LogStatus.Member(
        new ManagerId("m" + number),
        1,
        "pg" + number + ":7401",
        "",
        OptionalLong.empty(),
        OptionalLong.empty(),
        OptionalLong.of(silentMillis));
  }

  @Test
  void theLeaderOnThatHostIsNotAmongThem() {
    assertThat(seenBy("m1", 0).working()).containsExactly(new ManagerId("m2"), new ManagerId("m3"));
    assertThat(seenBy("m1", 0).areMajority()).isTrue();
  }

  @Test
  void theyAreNoMajorityIfAnotherManagerIsMissing() {
    assertThat(seenBy("m2", 60_000).areMajority()).isFalse();
  }

  @Test
  void theyAreNoMajorityIfAnotherCommandSwitchesOffASecondHost() {
    var members = List.of(member(1, 0), member(2, 0), member(3, 0));
    var nodes = List.of(ON_HOST_1, NodeSettings.forAddress("pg2:5432"));
    assertThat(SurvivingManagers.of(new ManagerId("m3"), members, nodes).areMajority()).isFalse();
  }
}
