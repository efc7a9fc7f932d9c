package dev.primacy.cli.config;

import dev.primacy.agent.config.AgentSettings;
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
      once.claim(manager.dataDir(), "manager.data_dir");
      once.claim(manager.self().api(), "manager.peers api");
      once.claim(manager.self().raft(), "manager.peers raft");
      once.claim(manager.self().http(), "manager.peers http");
    }
    for (AgentSettings agent : agents) {
      String node = "agent of " + agent.cluster() + "/" + agent.node();
      once.claim(agent.postgres().stateDir(), node + ": state_dir");
      once.claim(agent.postgres().dataDir(), node + ": postgres.data_dir");
      once.claim(agent.http(), node + ": http");
      for (String host : agent.postgres().listenHosts()) {
        once.claim(new Address(host, agent.postgres().listen().port()), node + ": postgres.listen");
      }
      agent
          .watchdog()
          .ifPresent(own -> once.claim(canonicalizeDevice(own.device()), node + ": watchdog"));
      once.claimNode(agent, node);
    }
  }

  /**
   * Maps the device name "watchdog" to "watchdog0", so that two agents cannot share a device under
   * two names. After a crash, one agent would disarm the watchdog on which the other agent's lease
   * relies.
   */
  private static Path canonicalizeDevice(Path watchdog) {
    return watchdog.endsWith("watchdog") ? watchdog.resolveSibling("watchdog0") : watchdog;
  }

  private void claimNode(AgentSettings agent, String owner) {
    if (!agent.node().name().equals(SettingType.NAME.placeholder())) {
      claim(agent.cluster() + "/" + agent.node(), owner);
    }
  }

  private void claim(Path directory, String owner) {
    if (!directory.equals(SettingType.PATH.placeholder())) {
      claim(directory.toString(), owner);
    }
  }

  private void claim(Address address, String owner) {
    if (!address.equals(SettingType.ADDRESS.placeholder())) {
      claim(address.toString(), owner);
    }
  }

  private void claim(String thing, String owner) {
    String before = owners.putIfAbsent(thing, owner);
    if (before != null) {
      findings.add(
          place, "", "%s is used twice: %s, and %s".formatted(thing, before, owner), "change one");
    }
  }
}
