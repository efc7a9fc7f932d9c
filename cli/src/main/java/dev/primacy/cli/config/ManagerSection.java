package dev.primacy.cli.config;

import dev.primacy.core.id.Address;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.units.Units;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.config.ManagerSettings.Peer;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads the manager's settings from the {@code manager} section of a host's configuration file. */
final class ManagerSection {

  // With a timeout above 10 s, an election could outlast the time for which commands wait for the
  // managers.
  private static final SettingType<Duration> ELECTION_TIMEOUT =
      new SettingType<>(
          "write a duration from 300ms to 10s",
          ManagerSettings.DEFAULT_ELECTION_TIMEOUT,
          text -> Units.parseTime(text).filter(t -> t.toMillis() >= 300 && t.toMillis() <= 10_000));

  private ManagerSection() {}

  static Optional<ManagerSettings> read(Section section, HostSections.Network network) {
    ManagerId id = new ManagerId(section.readRequired("id", SettingType.NAME));
    Path dataDir = section.readRequired("data_dir", SettingType.PATH);
    String zone = section.readOptional("zone", SettingType.NAME, "");
    List<Peer> peers = new ArrayList<>();
    for (Section entry : section.listSections("peers")) {
      Peer peer = readPeer(entry);
      peers.add(peer);
      if (peer.id().equals(id)) {
        network.requireBindable(peer.api(), entry, "api");
        network.requireBindable(peer.raft(), entry, "raft");
        network.requireBindable(peer.http(), entry, "http");
      }
    }
    Section raft = section.requireSection("raft");
    Duration electionTimeout =
        raft.readOptional(
            "election_timeout", ELECTION_TIMEOUT, ManagerSettings.DEFAULT_ELECTION_TIMEOUT);
    raft.reportUnknownKeys();
    List<ManagerSettings.Fence> fences = FencesSection.read(section);
    boolean isGroup = checkGroup(section, id, peers);
    section.reportUnknownKeys();
    return isGroup
        ? Optional.of(
            new ManagerSettings(
                id,
                dataDir,
                peers,
                network.openCertificate(new CertificateHolder(CertificateRole.MANAGER, id.name())),
                electionTimeout,
                zone,
                fences))
        : Optional.empty();
  }

  private static Peer readPeer(Section entry) {
    Peer peer =
        new Peer(
            new ManagerId(entry.readRequired("id", SettingType.NAME)),
            entry.readRequired("api", SettingType.ADDRESS),
            entry.readRequired("raft", SettingType.ADDRESS),
            entry.readRequired("http", SettingType.ADDRESS));
    entry.reportUnknownKeys();
    return peer;
  }

  private static boolean checkGroup(Section section, ManagerId id, List<Peer> peers) {
    if (!section.has("peers")) {
      section.reportProblem(
          "peers", "is missing", "list every manager of the group, including this one");
      return false;
    }
    if (peers.size() % 2 == 0) {
      section.reportProblem(
          "peers",
          "lists %d managers".formatted(peers.size()),
          "list 3, 5 or 1: one more manager than an odd number does not survive more failures");
    }
    checkDistinct(section, peers);
    if (id.name().equals(SettingType.NAME.placeholder())) {
      return false; // the missing or invalid id has already been reported
    }
    if (peers.stream().noneMatch(peer -> peer.id().equals(id))) {
      section.reportProblem(
          "peers", "does not list this manager, " + id, "add it, or correct manager.id");
      return false;
    }
    return true;
  }

  private static void checkDistinct(Section section, List<Peer> peers) {
    SortedMap<String, ManagerId> seen = new TreeMap<>();
    for (Peer peer : peers) {
      for (Address address : List.of(peer.api(), peer.raft(), peer.http())) {
        if (seen.put(address.toString(), peer.id()) != null
            && !address.equals(SettingType.ADDRESS.placeholder())) {
          section.reportProblem("peers", address + " is listed twice", "give each its own port");
        }
      }
      if (seen.put(peer.id().name(), peer.id()) != null
          && !peer.id().name().equals(SettingType.NAME.placeholder())) {
        section.reportProblem(
            "peers", peer.id() + " is listed twice", "give each manager its own id");
      }
    }
  }
}
