package dev.primacy.agent.local;

import dev.primacy.core.node.ContractWorld.Hold;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Blocks replay on real standbys in each way that an operator or a reader can. */
public final class HeldReplay implements AutoCloseable {

  private final List<SuperuserSession> readers = new ArrayList<>();

  void begin(Hold hold, TestServer standby, TestServer primary) throws SQLException {
    switch (hold) {
      case PAUSED -> {
        standby.sql("select pg_wal_replay_pause()");
        TestCluster.await()
            .until(() -> standby.sql("select pg_get_wal_replay_pause_state()").equals("paused"));
      }
      case DELAYED -> delay(standby, primary);
      case IN_CONFLICT -> readWhatIsVacuumed(standby, primary);
    }
  }

  private static void delay(TestServer standby, TestServer primary) throws SQLException {
    set(standby, "recovery_min_apply_delay", "1h");
    if (standby.standby().receiving()) {
      // The startup process may not have read the setting before the first commits arrive.
      TestCluster.await()
          .until(() -> {
            primary.sql("select pg_logical_emit_message(true, 'contract', 'delayed')");
            return waitsFor(standby, "RecoveryApplyDelay");
          });
    }
  }

  /** Removes rows on the primary that a snapshot on the standby still needs. */
  void readWhatIsVacuumed(TestServer standby, TestServer primary) throws SQLException {
    SuperuserSession reader = reader(standby, primary);
    reader.queryOne("select count(*) from public.held", row -> row.getLong(1));
    try (SuperuserSession writer = primary.session()) {
      writer.execute("delete from public.held");
      // A snapshot of the agent's own checks can keep one vacuum from removing the rows.
      TestCluster.await()
          .until(() -> {
            writer.execute("vacuum public.held");
            return waitsFor(standby, "RecoveryConflictSnapshot");
          });
    }
  }

  /** Drops a table on the primary that a reader on the standby has locked. */
  public void readWhatIsDropped(TestServer standby, TestServer primary) throws SQLException {
    SuperuserSession reader = reader(standby, primary);
    reader.execute("lock table public.held in access share mode");
    try (SuperuserSession writer = primary.session()) {
      writer.execute("drop table public.held");
    }
    TestCluster.await().until(() -> waitsFor(standby, "relation"));
  }

  /** Vacuums a page on the primary that a cursor on the standby has pinned. */
  public void pinWhatIsVacuumed(TestServer standby, TestServer primary) throws SQLException {
    SuperuserSession reader = reader(standby, primary);
    reader.execute("declare pin cursor for select * from public.held");
    reader.execute("move 1000 in pin"); // the last page, which has room
    try (SuperuserSession writer = primary.session()) {
      // No snapshot needs an aborted row, so only the pin is in the way.
      writer.execute("begin; update public.held set i = 0 where i = 1000; rollback");
      writer.execute("vacuum (truncate off) public.held");
      writer.execute("select pg_logical_emit_message(true, '', '')"); // flushes the WAL
    }
    TestCluster.await()
        .until(() -> waitsFor(standby, "BufferPin") || waitsFor(standby, "BufferCleanup"));
  }

  /** Opens a transaction on the standby that nothing cancels, with a table to read. */
  private SuperuserSession reader(TestServer standby, TestServer primary) throws SQLException {
    set(standby, "max_standby_streaming_delay", "-1");
    try (SuperuserSession writer = primary.session()) {
      writer.execute("create table public.held as select i from generate_series(1, 1000) i");
    }
    TestCluster.await()
        .until(() ->
            standby
                .sql("select coalesce(to_regclass('public.held')::text, '')")
                .equals("public.held"));
    SuperuserSession reader = standby.session();
    readers.add(reader);
    reader.execute("set application_name = 'report'");
    reader.execute("begin isolation level repeatable read");
    return reader;
  }

  private static boolean waitsFor(TestServer standby, String event) throws SQLException {
    return standby
        .sql("select wait_event from pg_stat_activity where backend_type = 'startup'")
        .equals(event);
  }

  private static void set(TestServer server, String name, String value) throws SQLException {
    try (SuperuserSession session = server.session()) {
      session.execute("alter system set %s = '%s'".formatted(name, value));
      session.execute("select pg_reload_conf()");
    }
    TestCluster.await().until(() -> server.sql("show " + name).equals(value));
  }

  /** Ends whatever blocks replay. */
  void end(TestServer standby) throws SQLException {
    close();
    standby.sql("select pg_wal_replay_resume()");
    set(standby, "recovery_min_apply_delay", "0");
  }

  @Override
  public void close() {
    readers.forEach(SuperuserSession::close);
    readers.clear();
  }
}
