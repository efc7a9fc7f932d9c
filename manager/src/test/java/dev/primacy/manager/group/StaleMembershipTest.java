package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.PingResponse;
import dev.primacy.consensus.Member;
import dev.primacy.core.id.ManagerId;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StaleMembershipTest {

  private static final UUID GROUP = new UUID(1, 1);
  private static final Member SELF =
      new Member(new ManagerId("m1"), 1, "127.0.0.1:1", "127.0.0.1:2");

  /**
   * The columns say what m2 and m3 are: in this group, with or without m1; in another group;
   * waiting; or silent.
   */
  @ParameterizedTest(name = "m2 {0}, m3 {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          with    | with    |
          with    | without |
          silent  | silent  |
          waiting | waiting |
          other   | silent  |
          other   | waiting |
          other   | with    |
          other   | other   | m2 and m3 belong to a group that was formed later
          without | silent  |
          without | without | m1 was replaced by a newer member since this directory was last used
          """)
  void onlyAMajorityOfAllManagersHasGoneOn(String second, String third, String reason) {
    SortedMap<ManagerId, Optional<PingResponse>> peers = new TreeMap<>();
    peers.put(new ManagerId("m2"), answer(second));
    peers.put(new ManagerId("m3"), answer(third));
    assertThat(StaleMembership.findReason(SELF, GROUP, peers))
        .isEqualTo(Optional.ofNullable(reason));
  }

  private static Optional<PingResponse> answer(String what) {
    PingResponse.Builder answer = PingResponse.newBuilder();
    return switch (what) {
      case "with" ->
          Optional.of(answer.setGroup(GROUP.toString()).addMembers(SELF.peerId()).build());
      case "without" -> Optional.of(answer.setGroup(GROUP.toString()).addMembers("m1.9").build());
      case "other" -> Optional.of(answer.setGroup(new UUID(2, 2).toString()).build());
      case "waiting" -> Optional.of(answer.setWaits("its directory is empty").build());
      default -> Optional.empty();
    };
  }
}
