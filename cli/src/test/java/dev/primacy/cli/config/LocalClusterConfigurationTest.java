package dev.primacy.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.cli.config.HostConfiguration.Result;
import dev.primacy.core.id.Address;
import dev.primacy.localcluster.HostPlacement;
import dev.primacy.localcluster.LocalClusterConfigurationFiles;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.localcluster.LocalClusterLayout.PlannedManager;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.localcluster.OsUser;
import dev.primacy.manager.config.ManagerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that a local cluster writes for its processes, as these processes read them. */
final class LocalClusterConfigurationTest {

  private static final OsUser CALLER = new OsUser(System.getProperty("user.name"), List.of());

  @TempDir private Path home;

  @Test
  void whatIsWrittenIsAConfigurationWithoutProblems() throws IOException {
    LocalClusterLayout plan =
        LocalClusterLayout.of(
            new LocalClusterLayout.Spec(home.resolve("p"), programs(), CALLER, 3, false),
            new OneHost());
    new LocalClusterConfigurationFiles(plan).write();
    for (PlannedManager manager : plan.managers()) {
      ManagerSettings settings =
          good(HostConfiguration.readManagerSettings(manager.configFile(), Map.of()));
      assertThat(settings.id()).isEqualTo(manager.id());
      assertThat(settings.self().raft()).isEqualTo(manager.raft());
    }
    for (PlannedNode node : plan.nodes()) {
      AgentSettings settings =
          good(HostConfiguration.readAgentSettings(node.configFile(), Map.of())).getFirst();
      assertThat(settings.node()).isEqualTo(node.id());
      assertThat(settings.managers()).isEqualTo(plan.managerAddresses());
      assertThat(settings.postgres().admin().user()).isEqualTo(CALLER.name());
      assertThat(settings.postgres().hba()).noneMatch(rule -> rule.contains("trust"));
    }
  }

  private Path programs() throws IOException {
    Path binDir = Files.createDirectory(home.resolve("bin"));
    Files.createFile(
        binDir.resolve("postgres"),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
    return binDir;
  }

  private static <T> T good(Result<T> result) {
    return switch (result) {
      case Result.Good<T>(T settings) -> settings;
      case Result.Bad<T> bad -> throw new AssertionError(bad.problems().toString());
    };
  }

  /** All processes on loopback, at their usual ports. */
  private record OneHost() implements HostPlacement {

    @Override
    public Address address(int host, int port) {
      return new Address("127.0.0.1", port + host);
    }

    @Override
    public List<String> commandPrefix(int host) {
      return List.of();
    }
  }
}
