package dev.primacy.agent.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.postgres.session.ScramSecret;
import dev.primacy.postgres.session.SuperuserSession;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that a server that records everything records no secret. */
@ExtendWith(OrdinaryUser.class)
public class SecretsInLogsIT {

  private static final String RECORD_EVERYTHING =
      """
      shared_preload_libraries = 'pg_stat_statements,auto_explain,passwordcheck'
      log_statement = all
      log_min_duration_statement = 0
      log_min_duration_sample = 0
      log_transaction_sample_rate = 1
      log_min_messages = debug2
      log_min_error_statement = debug5
      log_parser_stats = on
      debug_print_parse = on
      auto_explain.log_min_duration = 0
      pg_stat_statements.track = all
      """;

  @Test
  void theLogShowsThatAPasswordWasSetButNotItsSecret() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer server = cluster.primary("a");
      server.execute("create role copier", "create extension pg_stat_statements schema public");
      Files.writeString(
          server.config.directory().autoConfFile(), RECORD_EVERYTHING, StandardOpenOption.APPEND);
      server.config.directory().removeStandbySignal();
      server.byHand().pgCtl("restart", "-m", "fast");

      try (SuperuserSession session = server.session()) {
        CatalogObjects objects = new CatalogObjects(session);
        objects.setPassword("copier", "Hidden-1");
        assertThatThrownBy(() -> objects.setPassword("copier", "copier"))
            .hasMessageContaining("user name");
        session.execute("select 'logged again'");
      }

      String secret = server.sql("select rolpassword from pg_authid where rolname = 'copier'");
      assertThat(ScramSecret.matches(secret, "Hidden-1")).isTrue();
      String log = Files.readString(server.byHand().log());
      String statistics =
          server.sql("select string_agg(query, E'\\n') from public.pg_stat_statements");
      assertThat((log + statistics).lines().filter(l -> l.matches(".*(SCRAM-SHA|Hidden-1).*")))
          .isEmpty();
      assertThat(log).contains("alter role \"copier\"", "logged again");
    }
  }

  /** An adopted standby has such a connection string until its agent attaches it. */
  @Test
  void anOperatorsConnectionStringWithAPasswordIsNotWrittenAgain() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer standby = cluster.detached("b");
      standby.stopCleanly();
      Files.writeString(
          standby.config.directory().autoConfFile(),
          "primary_conninfo = 'host=127.0.0.1 port=1 password=Hidden-1 sslcrl=%s/crl'\n"
              .formatted(standby.config.stateDir()),
          StandardOpenOption.APPEND);
      standby.byHand().pgCtl("start");
      standby.restartAgent();
      standby.manage();

      TestCluster.await().until(() -> standby.facts().server() instanceof ObservedServer.Standby);
      assertThat(Files.readString(standby.byHand().log())).doesNotContain("Hidden-1");

      standby.local.setGoal(new Goal.Observe(false, true));
      TestCluster.await().until(() -> standby.local.gate().findUnfinishedChange().isEmpty());
      standby.does(new LocalEffect.LetGo(false, Optional.empty()));
      assertThat(Files.readString(standby.byHand().log())).doesNotContain("Hidden-1");
    }
  }
}
