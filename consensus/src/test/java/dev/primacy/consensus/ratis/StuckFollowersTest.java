package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.id.ManagerId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class StuckFollowersTest {
  private static final ManagerId FOLLOWER = new ManagerId("m2");

  private final StuckFollowers followers = new StuckFollowers();
  private OptionalLong committedByFollower = OptionalLong.empty();

  @Test
  void aFollowerIsStuckIfItLagsWithoutProgressAlthoughItAnswers() {
    assertThat(find(Role.LEADER, 9, 0)).isEmpty();
    assertThat(find(Role.LEADER, 9, 60)).as("it has all entries").isEmpty();

    assertThat(find(Role.LEADER, 5, 61)).isEmpty();
    assertThat(find(Role.LEADER, 6, 72)).as("it has advanced").isEmpty();
    assertThat(find(Role.LEADER, 6, 83)).containsExactly(FOLLOWER);
    assertThat(find(Role.FOLLOWER, 6, 94)).isEmpty();
  }

  @Test
  void aFollowerThatHasCommittedAllEntriesIsNotStuck() {
    committedByFollower = OptionalLong.of(9);
    assertThat(find(Role.LEADER, 5, 0)).isEmpty();
    assertThat(find(Role.LEADER, 5, 60)).isEmpty();
  }

  private Set<ManagerId> find(Role role, long matched, long seconds) {
    var member =
        new LogStatus.Member(
            FOLLOWER,
            1,
            "m2:7401",
            "m2:7400",
            committedByFollower,
            OptionalLong.of(matched),
            OptionalLong.of(0));
    return followers.find(
        new LogStatus(role, 1, Optional.empty(), 5, 5, List.of(member), 0, true),
        9,
        Duration.ofSeconds(10),
        Duration.ofSeconds(seconds).toNanos());
  }
}
