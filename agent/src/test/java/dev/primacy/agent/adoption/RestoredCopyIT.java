package dev.primacy.agent.adoption;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.order.Goal;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Somebody restores a backup of a cluster, and starts it with the settings that it has. */
@ExtendWith(OrdinaryUser.class)
class RestoredCopyIT {
  private TestCluster cluster;
  private TestServer primary;
  private Path archive;
  private String command;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    archive = Files.createDirectory(cluster.root().resolve("archive"));
    command = "cp %p " + archive + "/%f # with a comment";
    primary = cluster.primary("a");
    primary.parameter("archive_mode", "on");
    primary.config.directory().removeStandbySignal();
    primary.restartByHand();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void itKeepsItsWalUntilItIsAdoptedAndArchivesAfterARelease() throws Exception {
    primary.restartAgent(withCommand(primary));
    awaitArchived(primary, finishSegment(primary));
    assertThat(primary.sql("show archive_command")).isEqualTo(command);

    TestServer copy = restore();
    Path kept = requireNotArchived(copy, "primacy adopt");

    AdoptedServers servers = new AdoptedServers(copy);
    servers.restartAgent(copy, withCommand(copy));
    servers.takeOver(copy);
    finishSegment(copy); // wakes the archiver
    awaitArchived(copy, kept);

    copy.local.setGoal(new Goal.Observe(true, true));
    await().until(() -> copy.local.gate().findUnfinishedChange().isEmpty());
    copy.does(new LocalEffect.LetGo(true, Optional.empty()));
    assertThat(copy.config.dataDir().resolve("pg_replslot")).isEmptyDirectory();
    AdoptedServers.reload(copy);
    assertThat(copy.sql("show archive_command")).isEqualTo(command);
  }

  @Test
  void aCommandFromAlterSystemDoesNotArchiveThereEither() throws Exception {
    primary.execute(
        "alter system set archive_command = '" + command + "'", "select pg_reload_conf()");
    primary.restartAgent(withParameters(primary, Map.of()));
    var _ = primary.facts();
    awaitArchived(primary, finishSegment(primary));

    // From version 16 on, PostgreSQL names the setting instead of its value.
    requireNotArchived(restore(), "archive_library|primacy adopt");
  }

  private LocalServerSettings withCommand(TestServer server) {
    return withParameters(server, Map.of("archive_command", command));
  }

  private static LocalServerSettings withParameters(TestServer server, Map<String, String> values) {
    var postgres =
        new PostgresConfiguration(
            new TreeMap<>(values),
            List.of(),
            List.of(),
            new TreeMap<>(),
            BackupSettings.DEFAULT,
            CloneSettings.DEFAULT);
    return server.config.withClusterConfiguration(
        new ClusterConfiguration(1, Policy.QUORUM, postgres));
  }

  /** Changes only the addresses, and lets the copy begin a timeline as a restore does. */
  private TestServer restore() throws Exception {
    TestServer copy = cluster.server("copy");
    copy.byHand()
        .copyFrom("postgresql://primacy_replication:pass%3Areplication@" + primary.address());
    Path data = copy.config.dataDir();
    Files.move(data.resolve("standby.signal"), data.resolve("recovery.signal"));
    Files.writeString(
        AgentFile.SETTINGS.pathIn(data),
        "port = %d\nunix_socket_directories = '%s'\n"
            .formatted(copy.config.listen().port(), copy.config.admin().socketDir()),
        StandardOpenOption.APPEND);
    Files.writeString(
        copy.config.directory().autoConfFile(),
        "restore_command = 'false'\n",
        StandardOpenOption.APPEND);
    copy.byHand().pgCtl("start");
    await().until(() -> copy.sql("select pg_is_in_recovery()").equals("f"));
    return copy;
  }

  private Path requireNotArchived(TestServer copy, String reason) throws Exception {
    Path segment = finishSegment(copy);
    await()
        .until(() ->
            Files.exists(segment)
                || Files.readString(copy.byHand().log()).matches("(?s).*(" + reason + ").*"));
    assertThat(DurableFiles.listNames(archive)).noneMatch(name -> name.startsWith("00000002"));
    return segment;
  }

  private Path finishSegment(TestServer server) throws SQLException {
    server.execute("select pg_create_restore_point('some WAL')");
    return archive.resolve(server.sql("select pg_walfile_name(pg_switch_wal() - 1)"));
  }

  private static void awaitArchived(TestServer server, Path segment) {
    await()
        .until(() -> {
          var _ = server.facts(); // the agent applies its configuration
          return Files.exists(segment);
        });
  }
}
