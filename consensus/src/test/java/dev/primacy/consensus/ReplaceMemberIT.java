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

/** A member that has lost its directory comes back as another one, while the group goes on. */
final class ReplaceMemberIT {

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
  void aFollowerIsReplacedAndCountsFromThenOn() throws IOException {
    String lost = group.follower();
    replace(lost, 7);
    group.add(1);
    group.awaitState(2);

    // With another one gone, the newcomer is needed for every commit.
    group.stop(group.othersThan(lost).iterator().next());
    group.add(1);
    group.awaitState(3);
  }

  @Test
  void aLeaderIsReplacedTwiceInARow() throws IOException {
    replace(group.leader(), 7);
    replace(group.leader(), 9);
    group.add(1);
    group.awaitState(2);
    assertThat(group.get(group.leader()).log().status().members()).hasSize(3);
  }

  @Test
  void aReplacementIsItselfReplacedAndComesBackAfterARestart() throws IOException {
    String lost = group.follower();
    replace(lost, 7);
    replace(lost, 8);
    group.stop(lost);
    group.add(1);

    group.start(lost);

    group.awaitState(2);
    assertThat(incarnations(lost)).containsExactly(8L);
  }

  /**
   * The new member does not run, so it cannot take the log. The group stays as it was, and keeps
   * working.
   */
  @Test
  void oneThatIsNotThereIsNotTakenIn() {
    String gone = group.follower();
    group.stop(gone);

    GroupChangeResult change =
        group.add(
            new dev.primacy.consensus.Member(
                group.member(gone).id(),
                7,
                group.member(gone).address(),
                group.member(gone).api()));

    assertThat(change).isInstanceOf(GroupChangeResult.Failed.class);
    group.add(1);
    group.awaitState(2);
    assertThat(incarnations(gone)).containsExactly(1L);
  }

  private void replace(String id, long incarnation) throws IOException {
    group.stop(id);
    assertThat(group.add(group.startNewcomer(id, incarnation)))
        .isInstanceOf(GroupChangeResult.Done.class);
    assertThat(incarnations(id)).containsExactly(incarnation);
  }

  private java.util.List<Long> incarnations(String id) {
    return group.get(group.leader()).log().status().members().stream()
        .filter(m -> m.id().name().equals(id))
        .map(Member::incarnation)
        .toList();
  }
}
