package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.TestPorts;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.wal.Timeline;
import dev.primacy.monitor.InventoryScan;
import dev.primacy.postgres.config.HostOwnedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Clients meet the parameters and rules of a server's role from the first moment of that role. */
@ExtendWith(OrdinaryUser.class)
class SettingsByRoleIT {

  private static final ClusterConfiguration BY_ROLE =
      configure(
          "parameters.work_mem=8MB",
          "parameters_standby.work_mem=77MB",
          "parameters_standby.default_transaction_read_only=on",
          "parameters_primary.lock_timeout=30s",
          "hba_primary=host app app all scram-sha-256",
          "hba_standby=host postgres app all scram-sha-256",
          "ident_standby=readers somebody app");
  private static final String AS_PRIMARY = "app 8MB 30s off, 0 maps";
  private static final String AS_STANDBY = "postgres 77MB 0 on, 1 maps";
  private static final String SETTINGS =
      "select concat_ws(' ', current_database(), current_setting('work_mem'), current_setting('lock_timeout'), current_setting('default_transaction_read_only'))";

  private TestCluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void theyChangeWithAStartAndAPromotionEvenBesideABadRuleOfTheHost() throws Exception {
    TestServer server = cluster.primary("a");
    offer(server);
    awaitSettings(server, AS_PRIMARY);
    server.restartAgent();
    offer(server);
    awaitSettings(server, AS_PRIMARY);
    server.local.reconfigure(
        server.config.with(server.config.parameters(), List.of("host all all 10.0.0.0/99 md5")));

    // The agent has no turn between an effect and the look at its result.
    server.does(new LocalEffect.Stop());
    server.does(new LocalEffect.StartDetached());
    assertThat(describeSettings(server)).isEqualTo(AS_STANDBY);

    TestCluster.await().until(() -> server.standby().settled());
    server.does(new LocalEffect.Promote(new Timeline(2, 21), 21, DurabilityRule.NONE_REQUIRED));
    assertThat(describeSettings(server)).isEqualTo(AS_PRIMARY);
  }

  @Test
  void aStandbyGetsItsOwnSettingsBackAfterAFailedPromotion() throws Exception {
    TestServer standby = cluster.standby("b", cluster.primary("a"), 7);
    offer(standby);
    awaitSettings(standby, AS_STANDBY);

    standby.refuses(new LocalEffect.Promote(new Timeline(2, 21), 21, DurabilityRule.NONE_REQUIRED));

    awaitSettings(standby, AS_STANDBY);
  }

  @Test
  void aStandbyDoesNotSeemToLackTheRulesOfThePrimary() throws Exception {
    TestServer primary = cluster.primary("a");
    TestServer standby = cluster.standby("b", primary, 7);
    Stream.of(primary, standby).forEach(SettingsByRoleIT::offer);
    awaitSettings(primary, AS_PRIMARY);
    awaitSettings(standby, AS_STANDBY);
    Files.writeString(
        primary.config.hbaFile(), "host extra all all md5\n", StandardOpenOption.APPEND);

    ServerInventory ofPrimary = InventoryScan.createScanner(primary.config).get().orElseThrow();
    ServerInventory ofStandby = InventoryScan.createScanner(standby.config).get().orElseThrow();

    assertThat(ofPrimary.getClientRulesList())
        .filteredOn(rule -> !ofStandby.getClientRulesList().contains(rule))
        .containsExactly("host extra all all md5");
    assertThat(ofPrimary.getSettingsMap()).isEqualTo(ofStandby.getSettingsMap());
  }

  @Test
  void aDrillHasTheSettingsOfAPrimary() throws Exception {
    TestServer standby = cluster.standby("b", cluster.primary("a"), 7);
    offer(standby);
    awaitSettings(standby, AS_STANDBY);
    standby.does(new LocalEffect.Detach());
    int port = TestPorts.reserve();

    standby.does(new LocalEffect.OpenDrill(21, port));

    assertThat(describeSessions(standby, "127.0.0.1:" + port)).isEqualTo("app 8MB 30s off, ");
  }

  @Test
  void anAdoptionFromPatroniLeavesNoLineOfOneRoleInForceInBoth() throws Exception {
    TestServer server = cluster.primary("a");
    String head = "# It will be overwritten by Patroni!\n";
    Files.writeString(
        server.config.configFile(), head + "lock_timeout = '30000'\n", StandardOpenOption.APPEND);
    Files.writeString(
        server.config.hbaFile(), head + "local all all peer\nhost app app all scram-sha-256\n");
    new HostOwnedFiles(server.config.withClusterConfiguration(BY_ROLE)).addOwnConf();
    offer(server);
    TestCluster.await()
        .until(() -> server.details().getConfigurationVersion() == BY_ROLE.version());

    server.does(new LocalEffect.Stop());
    server.does(new LocalEffect.StartDetached());

    assertThat(describeSettings(server)).isEqualTo(AS_STANDBY);
  }

  @Test
  void anOperatorsOwnRuleStaysInBothRoles() throws Exception {
    TestServer server = cluster.primary("a");
    Files.writeString(
        server.config.hbaFile(), "local all all peer\nhost app app all scram-sha-256\n");
    offer(server);
    awaitSettings(server, AS_PRIMARY);

    server.does(new LocalEffect.Stop());
    server.does(new LocalEffect.StartDetached());

    assertThat(describeSettings(server)).isEqualTo("app 77MB 0 on, " + AS_STANDBY);
  }

  @Test
  void aPrimaryChecksTheSettingsOfBothRoles() throws Exception {
    TestServer server = cluster.primary("a");
    ClusterConfiguration wrong =
        configure(
            "parameters.wrok_mem=1MB",
            "parameters_primary.wal_buffers=1MB",
            "parameters_standby.work_mem=much",
            "parameters_standby.synchronous_commit=off",
            "hba=local all all peer",
            "hba_standby=host all all 10.0.0.0/99 md5");

    assertThat(server.local.checkConfiguration(wrong).getProblemsList())
        .map(problem -> problem.split(":", 2)[0])
        .containsExactlyInAnyOrder(
            "parameters.wrok_mem",
            "parameters_primary.wal_buffers",
            "parameters_standby.work_mem",
            "parameters_standby.synchronous_commit",
            "hba_standby");
  }

  private static void awaitSettings(TestServer server, String expected) {
    TestCluster.await()
        .untilAsserted(() -> {
          var _ = server.facts();
          assertThat(describeSettings(server)).isEqualTo(expected);
        });
  }

  private static String describeSettings(TestServer server) throws SQLException, IOException {
    return describeSessions(server, server.address())
        + server.sql("select count(*) || ' maps' from pg_ident_file_mappings");
  }

  /** Returns what the role app sees in each database that admits it. */
  private static String describeSessions(TestServer server, String address) throws IOException {
    String password = HostOwnedFiles.readPassword(server.config.roles().getFirst().passwordFile());
    StringBuilder seen = new StringBuilder();
    for (String database : List.of("app", "postgres")) {
      String url = "jdbc:postgresql://%s/%s".formatted(address, database);
      try (Connection client = DriverManager.getConnection(url, "app", password);
          ResultSet row = client.createStatement().executeQuery(SETTINGS)) {
        assertThat(row.next()).isTrue();
        seen.append(row.getString(1)).append(", ");
      } catch (SQLException e) {
        assertThat(e.getMessage()).contains("no pg_hba.conf entry");
      }
    }
    return seen.toString();
  }

  private static void offer(TestServer server) {
    var stamp = new OrderStamp(new RecoveryGeneration(0, 0), Epoch.NONE, 1, 9);
    server.local.configuration().offer(stamp, Optional.of(BY_ROLE));
    server.local.configuration().update();
  }

  private static ClusterConfiguration configure(String... assignments) {
    List<Setting> settings =
        Stream.of(assignments)
            .map(one -> one.split("=", 2))
            .map(parts -> Setting.of(parts[0], parts[1]))
            .toList();
    var result =
        new ConfigurationEdit(settings, List.of(), false)
            .applyTo(ClusterConfiguration.DEFAULT, false);
    return ((ConfigurationEdit.Result.Valid) result).configuration();
  }
}
