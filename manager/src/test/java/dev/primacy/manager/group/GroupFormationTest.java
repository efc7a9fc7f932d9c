package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests with the managers m1, m2 and m3, whose process instances are 1, 2 and 3. */
final class GroupFormationTest {

  private final GroupFormation founding = founding("m1", 1, "m1", "m2", "m3");

  @Test
  void allTogetherFormAGroup() {
    founding.recordWaitingManager("m2", 2);
    assertThat(founding.findFounders(answers(waits("m1", "m2", "m3")))).isEmpty();
    founding.recordWaitingManager("m3", 3);
    assertThat(founding.findFounders(answers(waits("m1", "m2", "m3"))))
        .contains(List.of(1L, 2L, 3L));
  }

  @Test
  void aManagerThatIsNotListedDoesNotCount() {
    founding.recordWaitingManager("m2", 2);
    founding.recordWaitingManager("m4", 4);
    assertThat(founding.findFounders(answers(waits("m1", "m2", "m3")))).isEmpty();
  }

  /** m4 is to be added to the group of m1, m2 and m3, when m1 and m2 lose their directories. */
  @Test
  void aNewManagerFormsNoGroupWithThoseThatDoNotListIt() {
    GroupFormation added = founding("m4", 4, "m1", "m2", "m4");
    added.recordWaitingManager("m1", 1);
    added.recordWaitingManager("m2", 2);
    assertThat(added.findFounders(answers(waits("m1", "m2", "m3")))).isEmpty();
  }

  @Test
  void aManagerThatListsNoFoundersDoesNotAgree() {
    founding.recordWaitingManager("m2", 2);
    founding.recordWaitingManager("m3", 3);
    assertThat(founding.findFounders(answers(waits()))).isEmpty();
  }

  @Test
  void nobodyFormsAGroupWhileAnotherManagerBelongsToOne() {
    founding.recordWaitingManager("m2", 2);
    founding.recordWaitingManager("m3", 3);
    PingResponse member = PingResponse.newBuilder().setGroup("a group").build();
    assertThat(founding.findFounders(answers(member))).isEmpty();
  }

  @Test
  void aLateFounderFollowsTheOthers() {
    PingResponse founder =
        PingResponse.newBuilder().setGroup("a group").addAllFounders(List.of(1L, 2L, 3L)).build();
    assertThat(founding.findFounders(answers(founder))).contains(List.of(1L, 2L, 3L));
  }

  private static GroupFormation founding(String self, long instance, String... configured) {
    return new GroupFormation(
        new ManagerId(self), Stream.of(configured).map(ManagerId::new).toList(), instance);
  }

  private static PingResponse waits(String... founding) {
    return PingResponse.newBuilder().setWaits("empty").addAllFounding(List.of(founding)).build();
  }

  private static SortedMap<ManagerId, Optional<PingResponse>> answers(PingResponse answer) {
    SortedMap<ManagerId, Optional<PingResponse>> answers = new TreeMap<>();
    answers.put(new ManagerId("m2"), Optional.of(answer));
    return answers;
  }
}
