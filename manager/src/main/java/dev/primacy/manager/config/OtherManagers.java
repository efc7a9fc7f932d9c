package dev.primacy.manager.config;

import dev.primacy.api.v1.ManagerAddress;
import dev.primacy.api.v1.PingResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The other managers that this one knows.
 *
 * <p>The members of the Raft group are part of its log, with their addresses. The configuration
 * file only helps to find the group: it may name managers that have left, and miss newer ones.
 *
 * @param addresses for each manager the addresses of its gRPC port where it may answer, the most
 *     likely one first
 */
public record OtherManagers(SortedMap<ManagerId, List<Address>> addresses) {

  public OtherManagers {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
  }

  /** Returns the managers that the configuration file lists. */
  public static OtherManagers fromConfiguration(ManagerSettings settings) {
    SortedMap<ManagerId, List<Address>> all = new TreeMap<>();
    settings.peers().stream()
        .filter(peer -> !peer.id().equals(settings.id()))
        .forEach(peer -> all.put(peer.id(), List.of(peer.api())));
    return new OtherManagers(all);
  }

  /**
   * Returns the members of the group. A member that does not answer at the group's address for it
   * may answer at the configured one.
   */
  public static OtherManagers fromGroupMembers(
      LogStatus group, ManagerId self, OtherManagers configured) {
    SortedMap<ManagerId, List<Address>> all = new TreeMap<>();
    for (LogStatus.Member member : group.members()) {
      if (!member.id().equals(self)) {
        all.put(
            member.id(),
            Stream.concat(
                    Address.parse(member.api()).stream(),
                    configured.addresses.getOrDefault(member.id(), List.of()).stream())
                .distinct()
                .toList());
      }
    }
    return new OtherManagers(all);
  }

  /** Returns these managers, and those that they name as members of their group. */
  public OtherManagers withReportedMembers(ManagerId self, Collection<PingResponse> answers) {
    SortedMap<ManagerId, List<Address>> all = new TreeMap<>(addresses);
    answers.stream()
        .flatMap(answer -> answer.getAddressesList().stream())
        .filter(reported ->
            Names.isName(reported.getManager()) && !reported.getManager().equals(self.name()))
        .forEach(reported ->
            Address.parse(reported.getAddress())
                .ifPresent(address ->
                    all.merge(
                        new ManagerId(reported.getManager()),
                        List.of(address),
                        OtherManagers::mergeAddresses)));
    return new OtherManagers(all);
  }

  private static List<Address> mergeAddresses(List<Address> known, List<Address> reported) {
    return Stream.concat(known.stream(), reported.stream()).distinct().toList();
  }

  /** Returns these managers, after one of them has answered at {@code address}. */
  public OtherManagers withPreferredAddress(ManagerId manager, Address address) {
    List<Address> known = addresses.getOrDefault(manager, List.of());
    if (!known.contains(address) || known.getFirst().equals(address)) {
      return this;
    }
    SortedMap<ManagerId, List<Address>> all = new TreeMap<>(addresses);
    all.put(manager, mergeAddresses(List.of(address), known));
    return new OtherManagers(all);
  }

  /** Returns where the manager probably answers; empty if it is unknown. */
  public Optional<Address> findAddress(ManagerId manager) {
    return addresses.getOrDefault(manager, List.of()).stream().findFirst();
  }

  /** Returns the gRPC addresses of all members of a group. */
  public static List<String> listAddresses(LogStatus group) {
    return group.members().stream().map(LogStatus.Member::api).toList();
  }

  /** Returns the addresses of the members of a group, as a manager tells them to others. */
  public static List<ManagerAddress> toMessages(LogStatus group) {
    return group.members().stream()
        .map(member ->
            ManagerAddress.newBuilder()
                .setManager(member.id().name())
                .setAddress(member.api())
                .build())
        .toList();
  }
}
