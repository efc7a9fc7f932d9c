package dev.primacy.cli.config;

import dev.primacy.core.id.Address;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a file tells the commands about an installation. It is a client file, or the configuration
 * file of a host.
 *
 * @param certificates the directories in which to look for a certificate, the best one first; none
 *     without TLS
 * @param cluster the cluster of commands that name none
 */
public record ClientFile(
    List<Address> managers, List<Path> certificates, Optional<String> cluster) {

  /** Returns the places in which commands look for a file, in this order. */
  public static List<Path> listSearchPaths(Map<String, String> environment) {
    String xdg = environment.getOrDefault("XDG_CONFIG_HOME", "");
    Path own = xdg.isBlank() ? findHomeDirectory(environment).resolve(".config") : Path.of(xdg);
    Path host = HostConfiguration.DEFAULT_FILE;
    return List.of(own.resolve("primacy/client.yaml"), host.resolveSibling("client.yaml"), host);
  }

  private static Path findHomeDirectory(Map<String, String> environment) {
    return Path.of(environment.getOrDefault("HOME", System.getProperty("user.home", "/")));
  }

  public static HostConfiguration.Result<ClientFile> read(
      Path file, Map<String, String> environment) {
    ConfigurationProblems findings = new ConfigurationProblems();
    var reading = new Section.ParseContext(findings, new EnvironmentOverrides(Map.of()));
    Optional<ClientFile> read =
        Yaml.readFile(file, findings)
            .map(root -> Section.of(root, reading))
            .filter(top -> !isPatroniFile(top, findings))
            .map(top ->
                describesHost(top)
                    ? ofHost(file, top)
                    : ofClient(file, top, findHomeDirectory(environment)));
    if (read.isPresent() && read.get().managers().isEmpty()) {
      findings.add(
          new ConfigurationProblem.Place(file.toString(), 0, 0),
          "managers",
          "is missing",
          "list their gRPC addresses, as in managers: [pg1:7400, pg2:7400, pg3:7400]");
    }
    return HostConfiguration.toResult(read, findings);
  }

  private static boolean isPatroniFile(Section top, ConfigurationProblems findings) {
    boolean isOfPatroni = Stream.of("scope", "restapi", "ctl").anyMatch(top.listKeys()::contains);
    if (isOfPatroni) {
      findings.add(top.place(), "", "is a file of Patroni", "leave it out: Primacy finds its own");
    }
    return isOfPatroni;
  }

  private static boolean describesHost(Section top) {
    return Stream.of("manager", "agent", "agents").anyMatch(top.listKeys()::contains);
  }

  private static ClientFile ofClient(Path file, Section top, Path home) {
    List<Address> managers = top.readList("managers", SettingType.ADDRESS);
    Optional<Path> certificates =
        top.readIfPresent("certificates", SettingType.TEXT)
            .map(text ->
                text.startsWith("~/")
                    ? home.resolve(text.substring(2))
                    : file.resolveSibling(text));
    Optional<String> cluster = top.readIfPresent("cluster", SettingType.NAME);
    top.reportUnknownKeys();
    return new ClientFile(managers, certificates.stream().toList(), cluster);
  }

  /** Reads only the keys that it needs, so that a mistake in another one stops no command. */
  private static ClientFile ofHost(Path file, Section top) {
    List<Section> agents =
        Stream.concat(top.findSection("agent").stream(), top.listSections("agents").stream())
            .toList();
    List<Address> managers =
        Stream.concat(
                agents.stream()
                    .flatMap(agent -> agent.readList("managers", SettingType.ADDRESS).stream()),
                top.findSection("manager").stream()
                    .flatMap(manager -> manager.listSections("peers").stream())
                    .map(peer -> peer.readRequired("api", SettingType.ADDRESS)))
            .distinct()
            .toList();
    List<String> clusters =
        agents.stream()
            .map(agent -> agent.readRequired("cluster", SettingType.NAME))
            .distinct()
            .toList();
    return new ClientFile(
        managers,
        top.readIfPresent("tls", SettingType.PATH)
            .map(tls -> List.of(file.resolveSibling("operator"), tls))
            .orElse(List.of()),
        clusters.size() == 1 ? Optional.of(clusters.getFirst()) : Optional.empty());
  }
}
