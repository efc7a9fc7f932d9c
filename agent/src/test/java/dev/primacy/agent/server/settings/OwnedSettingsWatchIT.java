package dev.primacy.agent.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests changes by operators to the settings that Primacy's guarantees depend on. */
@ExtendWith(OrdinaryUser.class)
class OwnedSettingsWatchIT {

  private static final List<String> CONSTANTS =
      List.of("synchronous_commit", "fsync", "full_page_writes");

  private static final String LOADED_AT = "select pg_conf_load_time()";
  private static final String RULE = "show synchronous_standby_names";

  private TestCluster cluster;
  private TestServer primary;

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    primary = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void alterSystemNeverTurnsOffWhatThePromisesRestOn() throws Exception {
    for (String setting : CONSTANTS) {
      change(primary, setting, "off");
      assertThat(primary.config.directory().readAutoConf().getValue(setting)).hasValue("off");
    }
    try (SuperuserSession other = primary.session()) {
      other.execute("reset synchronous_commit");
      for (String setting : CONSTANTS) {
        String inEffect = other.queryOne("show " + setting, row -> row.getString(1));
        assertThat(inEffect).as(setting).isNotEqualTo("off");
      }
    }
    assertThat(primary.local.observe().server()).isInstanceOf(ObservedServer.Primary.class);
    assertThat(primary.config.directory().readAutoConf().getValue("fsync"))
        .as("an observation only reads")
        .hasValue("off");
    primary.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
    assertThat(primary.isPrimary()).isTrue();
    assertThat(primary.config.directory().readAutoConf().getValue("fsync"))
        .as("paused")
        .hasValue("off");
    primary.manage();
    assertThat(primary.isPrimary()).isTrue();
    for (String setting : CONSTANTS) {
      assertThat(primary.config.directory().readAutoConf().getValue(setting)).hasValue("on");
    }
  }

  /** These settings override the command line, so Primacy can only report them. */
  @Test
  void eachWriterThatWaitsForNoStandbyIsReportedWithItsRemedy() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    primary.does(new LoadRule(4, DurabilityRule.anyOf(1, List.of(standby.grant(11)))));
    String subscribe =
        "create subscription %s connection '' publication p with (connect = false%s)";
    primary.execute(
        subscribe.formatted("\"Orders\"", ", synchronous_commit = local"),
        subscribe.formatted("safe", ", synchronous_commit = 'TRUE'"),
        "create role billing",
        "alter role billing set synchronous_commit = remote_apply",
        "alter role billing in database postgres set synchronous_commit = remote_write",
        "alter role all set synchronous_commit = local",
        "alter database postgres set synchronous_commit = off");
    List<ServerFinding> found = TestCluster.await().until(this::writers, all -> all.size() >= 4);
    assertThat(found)
        .noneMatch(ServerFinding::getWarning)
        .extracting(ServerFinding::getName)
        .containsExactly(
            "every role",
            "the database postgres",
            "the role billing in database postgres",
            "the subscription \"Orders\" of the database postgres");

    try (SuperuserSession dropping = primary.session()) {
      dropping.execute("begin; lock pg_subscription");
      assertThat(primary.isPrimary()).isTrue();
      TestCluster.await()
          .until(this::writers, all -> all.toString().contains("cannot check which writers"));
      assertThat(writers()).containsAll(found);
    }
    primary.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
    for (ServerFinding writer : found) {
      execute(Findings.describe(writer).replaceFirst(".*: ", ""));
    }
    TestCluster.await().until(() -> writers().isEmpty());
  }

  private List<ServerFinding> writers() {
    return primary.details().getFindingsList().stream()
        .filter(f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_UNPROTECTED_WRITER)
        .toList();
  }

  @Test
  void aReplacedRuleIsProvenAgainAndARestartedPrimaryGetsTheSentinel() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    LoadRule rule = new LoadRule(4, DurabilityRule.anyOf(1, List.of(standby.grant(11))));
    primary.does(rule);
    assertThat(primary.primary().loaded()).isPresent();
    change(primary, OwnedSettings.STANDBY_NAMES, "");
    TestCluster.await().until(() -> primary.primary().loaded().isEmpty());
    primary.does(rule);
    assertThat(primary.primary().loaded()).isPresent();
    assertThat(primary.sql("show synchronous_standby_names"))
        .isEqualTo(rule.rule().formatStandbyNames());

    // Its agent need not notice that it was down.

    assertThat(primary.config.directory().startsAsStandby()).isTrue();
    primary.restartByHand();
    TestCluster.await()
        .until(() -> {
          ObservedServer _ = primary.facts().server();
          return primary.sql("show synchronous_standby_names").equals(DurabilityRule.SENTINEL);
        });
  }

  /** The agent does not observe meanwhile, so only PostgreSQL can keep the rule. */
  @Test
  void alterSystemResetLeavesTheNewestRuleInForce() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    primary.does(new LoadRule(3, DurabilityRule.NONE_REQUIRED));
    LoadRule rule = new LoadRule(4, DurabilityRule.anyOf(1, List.of(standby.grant(11))));
    primary.does(rule);
    String waitsFor =
        "select string_agg(setting, ' ' order by name) from pg_settings where name ~ '^synchron.*_standby_'";
    String before = primary.sql(waitsFor);
    for (String reset : List.of("reset synchronous_standby_names", "reset all")) {
      alterSystem(primary, reset);
      assertThat(primary.sql(waitsFor))
          .contains(rule.rule().formatStandbyNames())
          .isEqualTo(before);
    }
    alterSystem(standby, "reset all");
    assertThat(standby.sql(RULE)).isEqualTo(DurabilityRule.SENTINEL);
    assertThat(standby.sql("show primary_conninfo")).as("no second copy undoes a fence").isEmpty();

    primary.does(new LoadRule(5, DurabilityRule.NONE_REQUIRED));
    alterSystem(primary, "reset all");
    assertThat(primary.sql(RULE)).isEmpty();

    // A copy has neither the rule of its source, nor an earlier one of its own.
    standby.does(new LocalEffect.Stop());
    standby.does(new LocalEffect.Clone(primary.address(), 31));
    Files.writeString(standby.config.directory().autoConfFile(), "");
    assertThat(ConfigurationFiles.readEffectiveValues(standby.config))
        .containsEntry(OwnedSettings.STANDBY_NAMES, DurabilityRule.SENTINEL);
  }

  /** An operator may have copied the primary's data directory by hand. */
  @Test
  void aStaleSecondCopyOfTheRuleIsReplaced() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    DurabilityFile copy = new DurabilityFile(standby.config.directory());
    Map<String, String> sentinel = Map.of(OwnedSettings.STANDBY_NAMES, DurabilityRule.SENTINEL);
    ObservedServer _ = standby.facts().server();
    copy.write(Map.of(OwnedSettings.STANDBY_NAMES, ""));
    TestCluster.await().until(() -> !standby.isPrimary() && copy.findMissing(sentinel).isEmpty());
  }

  /** PostgreSQL refuses every statement of a serializable transaction on a standby. */
  @Test
  void aStandbyAnswersItsAgentWhateverTransactionsAreByDefault() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    execute("alter role all set default_transaction_isolation = 'serializable'");
    TestCluster.await()
        .until(() -> standby.sql("select count(*) from pg_db_role_setting").equals("1"));
    assertThat(standby.sql("show transaction_isolation")).isEqualTo("read committed");
  }

  @Test
  void aPauseAndAReleaseWaitForAChangeThatHangs() throws Exception {
    try (SuperuserSession blocker = primary.session()) {
      blocker.execute("begin; lock pg_db_role_setting in share mode");
      primary.local.setRemoteApply(Optional.of(true));
      String waits =
          "select count(*) from pg_locks where not granted and relation = 'pg_db_role_setting'::regclass";
      TestCluster.await().until(() -> primary.isPrimary() && primary.sql(waits).equals("1"));
      primary.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
      assertThat(primary.details().getUnfinishedChange()).isNotEmpty();
    }
    TestCluster.await().until(() -> primary.details().getUnfinishedChange().isEmpty());
    assertThat(
            primary.sql(
                "select count(*) from pg_db_role_setting where setrole = 0 and setdatabase = 0"))
        .isEqualTo("1");

    primary
        .local
        .gate()
        .run(
            ChangeKind.WAL_RETENTION,
            () -> {
              primary.local.setGoal(new Goal.Observe(true, true));
              primary.refuses(new LocalEffect.LetGo(true, Optional.empty()));
            });
    assertThat(primary.facts().describeTrouble().orElseThrow()).contains("has not ended");
  }

  private void execute(String statement) throws SQLException {
    try (SuperuserSession session = primary.session()) {
      session.execute(statement);
    }
  }

  private static void change(TestServer server, String setting, String value) throws SQLException {
    alterSystem(server, "set %s = '%s'".formatted(setting, value));
  }

  private static void alterSystem(TestServer server, String change) throws SQLException {
    String before = server.sql(LOADED_AT);
    try (SuperuserSession session = server.session()) {
      session.execute("alter system " + change);
      session.execute("select pg_reload_conf()");
    }
    TestCluster.await().until(() -> !server.sql(LOADED_AT).equals(before));
  }
}
