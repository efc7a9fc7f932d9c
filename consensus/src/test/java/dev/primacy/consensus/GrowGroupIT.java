package dev.primacy.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.consensus.LogStatus.Member;
import dev.primacy.consensus.storage.TestGroup;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members with new names enter a group, and old ones leave it for good. */
final class GrowGroupIT {

  @TempDir private Path root;
  private TestGroup group;

  @BeforeEach
  void threeThatHaveCommitted() throws IOException {
    group = TestGroup.of(root, 3).startAll();
    group.add(1);
    group.awaitState(1);
  }

  @AfterEach
  void stopAll() {
    group.close();
  }

  @Test
  void threeGrowToFiveAndGoOnWithoutTwoOfTheFirst() throws IOException {
    add("m4");
    add("m5");
    group.add(1);
    group.awaitState(2);

    for (int i = 0; i < 2; i++) {
      String leaving = group.follower();
      assertThat(group.remove(leaving)).isInstanceOf(GroupChangeResult.Done.class);
      group.stop(leaving);
    }
    // Three members are left. If the removed ones still counted, two would be no majority.
    group.stop(group.follower());
    group.add(1);
    group.awaitState(3);
  }

  /** Agents and clients get the addresses from the group, not from a configuration file. */
  @Test
  void everyMemberKnowsTheAddressesOfAllAlsoAfterARestart() throws IOException {
    add("m4");
    String follower = group.follower();
    group.stop(follower);
    group.start(follower);
    group.add(1);
    group.awaitState(2);

    LogStatus status = group.get(follower).log().status();
    assertThat(status.hasCommittedMembers()).isTrue();
    assertThat(status.members().stream().map(Member::api))
        .containsExactly("m1:7400", "m2:7400", "m3:7400", "m4:7400");
  }

  private void add(String id) throws IOException {
    assertThat(group.add(group.startAnother(id))).isInstanceOf(GroupChangeResult.Done.class);
  }
}
