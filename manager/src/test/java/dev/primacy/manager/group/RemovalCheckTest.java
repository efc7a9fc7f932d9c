package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests with m1 as the leader. A member is down if the leader has not heard from it for a while.
 */
final class RemovalCheckTest {

  private static final ManagerId LEADER = new ManagerId("m1");
  private static final long DOWN = 60_000;

  @ParameterizedTest(name = "{0} without {1}: {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          m1 m2          | m2 |
          m1 m2          | m1 |
          m1 m2 m3       | m3 |
          m1 m2 m3       | m1 |
          m1 m2 -m3      | m3 |
          m1 m2 -m3      | m2 | because m3 is down
          m1 m2 -m3      | m1 | because m3 is down
          m1 m2 m3 -m4   | m3 |
          m1 m2 -m3 -m4  | m4 |
          m1 m2 -m3 -m4  | m2 | because m3 and m4 are down
          m1             | m1 | the only manager
          """)
  void aMajorityOfTheOthersMustRun(String members, String leaving, String reason) {
    Optional<String> obstacle =
        RemovalCheck.findObstacle(status(members), LEADER, new ManagerId(leaving));
    if (reason == null) {
      assertThat(obstacle).isEmpty();
    } else {
      assertThat(obstacle.orElseThrow()).contains(reason);
    }
  }

  @Test
  void aLeaderThatLeavesIsFollowedByTheMemberWithTheLongestLog() {
    assertThat(RemovalCheck.chooseSuccessor(status("m1 m2 m3 -m4"), LEADER))
        .contains(new ManagerId("m3"));
  }

  private static LogStatus status(String members) {
    List<LogStatus.Member> all = Stream.of(members.split(" ", -1)).map(m -> member(m)).toList();
    return new LogStatus(Role.LEADER, 1, Optional.of(LEADER), 9, 9, all, 1, true);
  }

  private static LogStatus.Member member(String name) {
    ManagerId id = new ManagerId(name.replace("-", ""));
    OptionalLong silent =
        id.equals(LEADER)
            ? OptionalLong.empty()
            : OptionalLong.of(name.startsWith("-") ? DOWN : 10);
    long matched = Long.parseLong(id.name().substring(1));
    return new LogStatus.Member(
        id, 1, id + ":7401", id + ":7400", OptionalLong.empty(), OptionalLong.of(matched), silent);
  }
}
