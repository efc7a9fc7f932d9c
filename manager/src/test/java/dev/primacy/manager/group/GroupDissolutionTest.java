package dev.primacy.manager.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when m1, which still has its Raft log, may end its group with m2 and m3. */
final class GroupDissolutionTest {
  private static final Address ADDRESS = new Address("127.0.0.1", 1);

  @TempDir private Path directory;

  private final SortedMap<ManagerId, Optional<PingResponse>> answers =
      new TreeMap<>(
          Map.of(
              new ManagerId("m2"),
              Optional.of(withoutLog().build()),
              new ManagerId("m3"),
              Optional.of(withoutLog().build())));
  private String configured = "m1 m2 m3";
  // The managers whose manager.peers differs from that of m1.
  private final Map<String, List<String>> otherLists = new TreeMap<>();

  @Test
  void aGroupEndsIfMostManagersHaveLostTheirLogs() {
    assertThat(dissolve("")).containsExactly("m1");
  }

  @Test
  void aSilentManagerMustBeDeclaredLost() {
    answers.put(new ManagerId("m3"), Optional.empty());
    assertRefused("", "m3 does not answer");
    assertRefused("m3", "manager.peers of m1, m2 lists other managers");

    configured = "m1 m2";
    assertThat(dissolve("m3")).containsExactly("m1");
  }

  @Test
  void aManagerThatAnswersWithItsLogIsNotLost() {
    configured = "m1 m2";
    answer("m3", withLog());
    assertRefused("m3", "m3 is not lost");
  }

  @Test
  void theOldHostOfAManagerDoesNotAnswerForIt() {
    answer(
        "m2",
        withoutLog()
            .addAddresses(ManagerAddress.newBuilder().setManager("m3").setAddress("new:7400")));
    assertRefused("", "m3 does not answer");

    configured = "m1 m2";
    answer("m3", withLog());
    assertThat(dissolve("m3")).containsExactly("m1");
  }

  @Test
  void aGroupWithALeaderStays() {
    answer("m2", withLog().setLeader("m2"));
    assertRefused("", "m2 is the leader");
  }

  @Test
  void aMajorityThatHasNotVotedYetStays() {
    answer("m2", withLog());
    assertRefused("", "m1 and m2 are a majority");
  }

  @Test
  void noLogIsSetAsideUnlessANewGroupCanForm() {
    otherLists.put("m2", Texts.words("m1 m2 m4"));
    assertRefused("", "manager.peers of m2 lists other managers");
  }

  @Test
  void aManagerThatListsNoFoundersDoesNotAgree() {
    otherLists.put("m2", List.of());
    assertRefused("", "manager.peers of m2 lists other managers");
  }

  private static PingResponse.Builder withoutLog() {
    return PingResponse.newBuilder();
  }

  private static PingResponse.Builder withLog() {
    return PingResponse.newBuilder().setGroup("old");
  }

  private void answer(String manager, PingResponse.Builder response) {
    answers.put(new ManagerId(manager), Optional.of(response.build()));
  }

  private PingResponse withFounders(ManagerId manager, PingResponse answer) {
    return answer.toBuilder()
        .addAllFounding(otherLists.getOrDefault(manager.name(), Texts.words(configured)))
        .build();
  }

  private void assertRefused(String lost, String reason) {
    assertThatThrownBy(() -> dissolve(lost)).hasMessageContaining(reason);
  }

  /** Returns the managers that would set their logs aside. */
  private List<String> dissolve(String lost) {
    List<ManagerSettings.Peer> listed =
        Texts.words(configured).stream()
            .map(name -> new ManagerSettings.Peer(new ManagerId(name), ADDRESS, ADDRESS, ADDRESS))
            .toList();
    var settings = new ManagerSettings(new ManagerId("m1"), directory, listed, Optional.empty());
    SortedMap<ManagerId, Optional<PingResponse>> received = new TreeMap<>(answers);
    received.replaceAll((manager, answer) -> answer.map(each -> withFounders(manager, each)));
    try (PeerManagers peers = new PeerManagers(settings)) {
      return new GroupDissolution(settings, peers, Texts.words(lost))
          .listRemainingMembers(true, received)
          .getMembersList();
    }
  }
}
