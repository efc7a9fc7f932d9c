package dev.primacy.agent.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests cases in which a durability rule is not in effect, although every view shows it. */
@ExtendWith(OrdinaryUser.class)
class DurabilityRuleLoaderIT {

  private static final long B = 101;
  private static final long C = 102;

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;
  private TestServer c;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, B);
    c = cluster.standby("c", a, C);
  }

  @AfterEach
  void end() throws IOException {
    a.signalAll(Libc.SIGCONT);
    cluster.close();
  }

  @Test
  void aWalsenderThatHasNotReadTheNewNamesIsWaitedFor() throws Exception {
    a.does(load(1, b, c));
    freezeWalsender(b);
    LoadRule without = load(1, c);
    a.refuses(without);
    a.refuses(without); // now without a known rule
    assertThat(a.sql("show synchronous_standby_names"))
        .isEqualTo(without.rule().formatStandbyNames());
    assertThat(a.primary().loaded()).isEmpty();
    a.signalAll(Libc.SIGCONT);
    a.does(without);
    assertThat(a.primary().hasLoaded(without.number())).isTrue();
  }

  @Test
  void aWalsenderThatMayGoByTheOldNumberIsReplaced() throws Exception {
    a.does(load(1, b, c));
    String before = a.sql(walsender(b));
    a.does(load(2, b, c));
    TestCluster.await().until(() -> !a.sql(walsender(b)).equals(before));
  }

  @Test
  void aWalsenderThatMayGoByTheOldNumberAndDoesNotEndIsWaitedFor() throws Exception {
    a.does(load(1, b, c));
    freezeWalsender(b);
    a.refuses(load(2, b, c));
    assertThat(a.primary().loaded()).isEmpty();
  }

  @Test
  void namesAloneLeaveTheOtherWalsendersInPeace() throws Exception {
    a.does(load(1, b, c));
    String before = a.sql(walsender(b));
    a.does(load(1, b));
    a.does(load(1, b, c));
    assertThat(a.sql(walsender(b))).isEqualTo(before);
  }

  @Test
  void aCheckpointerThatHasNotReadTheFirstRuleIsWaitedFor() throws Exception {
    String checkpointer = "select pid from pg_stat_activity where backend_type = 'checkpointer'";
    Libc.kill(Integer.parseInt(a.sql(checkpointer)), Libc.SIGSTOP);
    LoadRule first = load(1, b);
    a.refuses(first);
    assertThat(a.primary().loaded()).isEmpty();
    a.signalAll(Libc.SIGCONT);
    a.does(first);
  }

  @Test
  void neitherARestartOfTheAgentNorALowerNumberEndsAStream() throws Exception {
    String before = a.sql(walsender(b));
    for (LoadRule rule : List.of(load(2, b, c), load(1, b, c))) {
      a.does(rule);
      a.restartAgent();
      assertThat(a.primary().loaded()).isEmpty();
      a.does(rule);
      assertThat(a.primary().hasLoaded(rule.number())).isTrue();
      assertThat(a.sql(walsender(b))).isEqualTo(before);
    }
    a.restartAgent();
    a.does(load(2, b, c));
    assertThat(a.sql(walsender(b))).as("after a higher number").isNotEqualTo(before);
  }

  @Test
  void aForeignChangeOfTheRuleIsUndoneAndProvenAgain() throws Exception {
    LoadRule rule = load(1, b, c);
    a.does(rule);
    try (SuperuserSession foreign = a.session()) {
      foreign.execute("alter system set synchronous_standby_names = ''");
      foreign.execute("select pg_reload_conf()");
    }
    TestCluster.await().until(() -> a.primary().standbyNames().isEmpty());
    a.does(rule);
    assertThat(a.primary().standbyNames()).isEqualTo(rule.rule().formatStandbyNames());
  }

  @Test
  void aFileThatSpoilsEveryReloadIsSaid() throws Exception {
    Path conf = a.config.configFile();
    String good = Files.readString(conf);
    Files.writeString(conf, "no_such_setting = 1\n", StandardOpenOption.APPEND);
    LoadRule rule = load(1, b);
    a.refuses(rule);
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("no_such_setting");
    Files.writeString(conf, good);
    a.does(rule);
    assertThat(a.facts().describeTrouble()).isEmpty();
  }

  @Test
  void aFileThatSpoilsEveryReloadKeepsAStandbyAttached() throws Exception {
    Files.writeString(b.config.configFile(), "no_such_setting = 1\n", StandardOpenOption.APPEND);
    b.refuses(new Detach());
    assertThat(b.facts().describeTrouble().orElseThrow()).contains("no_such_setting");
    assertThat(b.standby().isDetached()).isFalse();

    b.local.clearFailureIfWorking(b.standby());
    assertThat(b.facts().describeTrouble()).as("when it no longer has to detach").isEmpty();
  }

  @Test
  void aMarkerWhoseWaitWasCancelledIsNotAcknowledged() throws Exception {
    a.execute("alter database primacy set client_min_messages = error");
    a.does(load(1, b));
    b.does(new Stop());
    WriteMarker marker = new WriteMarker(new Epoch(3), a.node, 17);
    a.does(marker);
    String waiting = "select count(*) from pg_stat_activity where wait_event = 'SyncRep'";
    TestCluster.await().until(() -> a.sql(waiting).equals("1"));
    a.does(marker);
    assertThat(a.sql(waiting)).isEqualTo("1");
    a.sql(
        "select bool_or(pg_cancel_backend(pid)) from pg_stat_activity where wait_event = 'SyncRep'");
    TestCluster.await().until(() -> a.sql(waiting).equals("0"));
    assertThat(marker()).isEqualTo("3");
    assertThat(a.primary().marker()).isEqualTo(Epoch.NONE);
    a.does(load(1, c));
    a.does(marker);
    TestCluster.await().until(() -> a.primary().marker().equals(new Epoch(3)));
  }

  @Test
  void aMarkerThatMeansAnUnprovenRuleIsRefused() throws Exception {
    a.restartAgent();
    a.refuses(new WriteMarker(new Epoch(3), a.node, 17));
  }

  private String marker() throws SQLException {
    try (SuperuserSession session =
        SuperuserSession.open(a.config, PrimacyDatabase.NAME, TestServer.WAIT_TIMEOUT)) {
      return session.queryOne("select max(epoch) from primacy.epoch", row -> row.getString(1));
    }
  }

  private LoadRule load(int required, TestServer... acknowledgers) {
    List<SyncStandbyGrant> grants =
        Arrays.stream(acknowledgers).map(s -> s.grant(s == b ? B : C)).toList();
    return new LoadRule(cluster.number(), DurabilityRule.anyOf(required, grants));
  }

  private void freezeWalsender(TestServer standby) throws SQLException {
    Libc.kill(Integer.parseInt(a.sql(walsender(standby))), Libc.SIGSTOP);
  }

  private static String walsender(TestServer standby) {
    return "select coalesce(max(pid), 0) from pg_stat_replication where application_name like '%s_%%'"
        .formatted(standby.node);
  }
}
