package dev.primacy.manager.group;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.config.BuildVersion;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.os.InstalledProgram;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Converts the state of all managers to the API messages for operators. */
public final class ManagerStatusMapper {

  private ManagerStatusMapper() {}

  /**
   * Returns the managers, their certificates and those of the other managers' clients, as a member
   * of the Raft group sees them.
   */
  public static StatusResponse.Builder buildStatus(
      ManagerSettings settings, LogStatus log, PeerManagers peers) {
    SortedMap<ManagerId, Optional<PingResponse>> answers = peers.ping();
    StatusResponse.Builder status = StatusResponse.newBuilder();
    settings
        .tls()
        .map(ConnectionSecurity::readCertificateStatus)
        .ifPresent(status::addCertificates);
    answers.values().stream()
        .flatMap(Optional::stream)
        .filter(PingResponse::hasCertificate)
        .forEach(answer ->
            status
                .addCertificates(answer.getCertificate())
                .addAllCertificates(answer.getClientCertificatesList()));
    return status.addAllManagers(
        buildAll(
            settings,
            peers,
            answers,
            self ->
                self.setRole(toRole(log.role() == LogStatus.Role.LEADER))
                    .setApplied(log.applied())
                    .build()));
  }

  /**
   * Returns the managers as seen by one that does not take part in a group.
   *
   * @param why the reason that it does not take part
   */
  static List<ManagerStatus> buildStatusWithoutGroup(
      ManagerSettings settings, String why, PeerManagers peers) {
    return buildAll(
        settings,
        peers,
        peers.ping(),
        self -> self.setRole(ManagerRole.MANAGER_ROLE_WAITING).setWaits(why).build());
  }

  private static List<ManagerStatus> buildAll(
      ManagerSettings settings,
      PeerManagers peers,
      SortedMap<ManagerId, Optional<PingResponse>> answers,
      Function<ManagerStatus.Builder, ManagerStatus> self) {
    SortedMap<ManagerId, ManagerStatus> all = new TreeMap<>();
    SortedMap<ManagerId, Boolean> connected = peers.readConnectionStates();
    answers.forEach((id, answer) -> {
      ManagerStatus.Builder base =
          newStatusBuilder(id, peers.others().findAddress(id))
              .setSlow(answer.isEmpty() && connected.getOrDefault(id, false));
      all.put(id, buildPeerStatus(base, answer));
    });
    all.put(
        settings.id(),
        self.apply(
            newStatusBuilder(settings.id(), Optional.of(settings.self().api()))
                .setVersion(BuildVersion.TEXT)
                .setNotRestarted(InstalledProgram.isReplaced())
                .setZone(settings.zone())));
    all.replaceAll((id, status) ->
        peers
            .disks()
            .find(id)
            .map(disk -> status.toBuilder().setDisk(disk).build())
            .orElse(status));
    return List.copyOf(all.values());
  }

  private static ManagerStatus buildPeerStatus(
      ManagerStatus.Builder base, Optional<PingResponse> answer) {
    return answer
        .map(a -> {
          ManagerStatus.Builder status =
              base.setVersion(a.getVersion())
                  .setNotRestarted(a.getNotRestarted())
                  .setZone(a.getZone());
          return a.getWaits().isEmpty()
              ? status.setRole(toRole(a.getLeading())).setApplied(a.getApplied()).build()
              : status.setRole(ManagerRole.MANAGER_ROLE_WAITING).setWaits(a.getWaits()).build();
        })
        .orElseGet(() -> base.setRole(ManagerRole.MANAGER_ROLE_UNREACHABLE).build());
  }

  private static ManagerStatus.Builder newStatusBuilder(ManagerId id, Optional<Address> address) {
    return ManagerStatus.newBuilder()
        .setId(id.name())
        .setAddress(address.map(Address::toString).orElse(""));
  }

  private static ManagerRole toRole(boolean leads) {
    return leads ? ManagerRole.MANAGER_ROLE_LEADER : ManagerRole.MANAGER_ROLE_FOLLOWER;
  }
}
