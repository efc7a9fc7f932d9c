package dev.primacy.cli.config;

import dev.primacy.agent.AgentSettings;
import dev.primacy.core.id.Address;
import dev.primacy.manager.config.ManagerSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Checks that no directory, port or node is configured twice on this host. */
final class UniquenessCheck {

  private final ConfigurationProblem.Place place;
  private final ConfigurationProblems findings;
  private final SortedMap<String, String> owners = new TreeMap<>();

  private UniquenessCheck(ConfigurationProblem.Place place, ConfigurationProblems findings) {
    this.place = place;
    this.findings = findings;
  }

  static void check(
      List<ManagerSettings> managers,
      List<AgentSettings> agents,
      ConfigurationProblem.Place place,
      ConfigurationProblems findings) {
    UniquenessCheck once = new UniquenessCheck(place, findings);
    for (ManagerSettings manager : managers) {
      once.take(manager.dataDir(), "manager.data_dir");
      once.take(manager.self().api(), "manager.peers api");
      once.take(manager.self().raft(), "manager.peers raft");
      once.take(manager.self().http(), "manager.peers http");
    }
    for (AgentSettings agent : agents) {
      String node = "agent of " + agent.cluster() + "/" + agent.node();
      once.take(agent.postgres().stateDir(), node + ": state_dir");
      once.take(agent.postgres().dataDir(), node + ": postgres.data_dir");
      once.take(agent.http(), node + ": http");
      for (String host : agent.postgres().listenHosts()) {
        once.take(new Address(host, agent.postgres().listen().port()), node + ": postgres.listen");
      }
      agent.watchdog().ifPresent(own -> once.take(oneName(own.device()), node + ": watchdog"));
      once.takeNode(agent, node);
    }
  }

  /**
   * After a crash, one agent would disarm the watchdog on which the lease of another one relies.
   */
  private static Path oneName(Path watchdog) {
    return watchdog.endsWith("watchdog") ? watchdog.resolveSibling("watchdog0") : watchdog;
  }

  private void takeNode(AgentSettings agent, String owner) {
    if (!agent.node().name().equals(SettingType.NAME.placeholder())) {
      take(agent.cluster() + "/" + agent.node(), owner);
    }
  }

  private void take(Path directory, String owner) {
    if (!directory.equals(SettingType.PATH.placeholder())) {
      take(directory.toString(), owner);
    }
  }

  private void take(Address address, String owner) {
    if (!address.equals(SettingType.ADDRESS.placeholder())) {
      take(address.toString(), owner);
    }
  }

  private void take(String thing, String owner) {
    String before = owners.putIfAbsent(thing, owner);
    if (before != null) {
      findings.add(
          place, "", "%s is used twice: %s, and %s".formatted(thing, before, owner), "change one");
    }
  }
}
