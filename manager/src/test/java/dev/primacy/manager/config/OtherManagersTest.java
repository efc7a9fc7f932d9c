package dev.primacy.manager.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests with m1, whose configuration file lists m2 and m3 as they were at the beginning. */
final class OtherManagersTest {

  private static final ManagerId M1 = new ManagerId("m1");
  private static final ManagerId M2 = new ManagerId("m2");
  private static final ManagerId M3 = new ManagerId("m3");
  private static final ManagerId M4 = new ManagerId("m4");

  private final OtherManagers configured =
      new OtherManagers(new TreeMap<>(Map.of(M2, at("old2"), M3, at("old3"))));

  @Test
  void theGroupSaysWhoItsMembersAreAndWhere() {
    OtherManagers members =
        OtherManagers.fromGroupMembers(
            group(member(M1, "new1:1"), member(M2, "new2:1"), member(M4, "new4:1")),
            M1,
            configured);
    assertThat(members.addresses()).containsOnlyKeys(M2, M4);
    assertThat(members.findAddress(M2)).contains(new Address("new2", 1));
    assertThat(members.findAddress(M4)).contains(new Address("new4", 1));
  }

  @Test
  void aManagerWithAnOldConfigurationLearnsTheOthersFromOneThatAnswers() {
    PingResponse answer =
        PingResponse.newBuilder()
            .addAddresses(managerAddress("m1", "new1:1"))
            .addAddresses(managerAddress("m2", "new2:1"))
            .addAddresses(managerAddress("m4", "new4:1"))
            .build();
    OtherManagers learned = configured.withReportedMembers(M1, List.of(answer));
    assertThat(learned.addresses()).containsOnlyKeys(M2, M3, M4);
    assertThat(learned.addresses().get(M2))
        .containsExactly(new Address("old2", 1), new Address("new2", 1));
    assertThat(learned.withPreferredAddress(M2, new Address("new2", 1)).findAddress(M2))
        .contains(new Address("new2", 1));
  }

  private static List<Address> at(String host) {
    return List.of(new Address(host, 1));
  }

  private static ManagerAddress managerAddress(String manager, String address) {
    return ManagerAddress.newBuilder().setManager(manager).setAddress(address).build();
  }

  private static LogStatus group(LogStatus.Member... members) {
    return new LogStatus(Role.FOLLOWER, 1, Optional.empty(), 9, 9, List.of(members), 5, true);
  }

  private static LogStatus.Member member(ManagerId id, String api) {
    return new LogStatus.Member(
        id, 1, id + ":2", api, OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());
  }
}
