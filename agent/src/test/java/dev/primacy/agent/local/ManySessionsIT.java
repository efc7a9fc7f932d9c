package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks what keeps the agent's statements cheap on a server with thousands of sessions. */
@ExtendWith(OrdinaryUser.class)
class ManySessionsIT {

  @Test
  void frequentStatementsBuildNoRowForAnIdleSession() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      cluster.standby("b", a, 11);
      try (SuperuserSession own = a.session();
          SuperuserSession client = a.session()) {
        String pid = list(client, "select pg_backend_pid()").getFirst();
        assertThat(listPids(own, ActivityViews.NOT_IDLE)).doesNotContain(pid);
        client.execute("begin");
        assertThat(listPids(own, ActivityViews.NOT_IDLE)).contains(pid);
        client.execute("commit; set track_activities = off");
        client.execute("begin");
        assertThat(listPids(own, ActivityViews.NOT_IDLE)).contains(pid);
        assertThat(listPids(own, ActivityViews.SERVER_PROCESSES))
            .doesNotContain(pid)
            .containsAll(
                list(own, "select pid from pg_stat_activity where backend_type = 'checkpointer'"));

        String senders =
            "select (pid, usename, application_name, client_addr, backend_start, sync_state)::text from ";
        String ofStandby = " w where application_name <> 'primacy'";
        assertThat(list(own, senders + ActivityViews.REPLICATION + ofStandby))
            .hasSize(1)
            .isEqualTo(list(own, senders + "pg_stat_replication" + ofStandby));
      }
      try (SuperuserSession own = a.session()) {
        assertThat(ServerState.read(own).walsenders()).hasSize(1);
        assertThat(
                list(
                    own,
                    "select statement from pg_prepared_statements where statement ~ 'parked[_]at'"))
            .singleElement()
            .asString()
            .doesNotContain(
                "pg_stat_replication", "pg_stat_activity", "pg_stat_get_activity(null)");

        // These rows are as large as those of 10,000 sessions.
        own.execute("set temp_file_limit = 0");
        own.hideQueries();
        var _ = list(own, "select count(*) from unnest(array_fill(repeat('x', 1300), '{10000}'))");
      }
    }
  }

  private static List<String> listPids(SuperuserSession session, String view) throws SQLException {
    return list(session, "select pid from " + view + " a");
  }

  private static List<String> list(SuperuserSession session, String sql) throws SQLException {
    return session.query(sql, row -> row.getString(1));
  }
}
