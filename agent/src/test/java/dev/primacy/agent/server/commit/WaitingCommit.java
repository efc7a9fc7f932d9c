package dev.primacy.agent.server.commit;

import static dev.primacy.agent.local.TestCluster.await;

import dev.primacy.agent.local.TestServer;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.ProcessStatus;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.postgresql.PGConnection;

/** An application's insert into the table {@code t}, whose commit waits for a standby. */
record WaitingCommit(int pid, FutureTask<Outcome> answer) {

  enum Outcome {
    SUCCESS,
    /** PostgreSQL has left the wait, and says so only in a warning. */
    UNCONFIRMED_SUCCESS,
    ERROR
  }

  static WaitingCommit begin(TestServer primary, int row) throws SQLException {
    SuperuserSession session = primary.session();
    session.execute("set application_name = shop; set synchronous_commit = on");
    int pid = session.connection().unwrap(PGConnection.class).getBackendPID();
    FutureTask<Outcome> answer = new FutureTask<>(() -> insert(session, row));
    Thread.startVirtualThread(answer);
    String waits =
        "select count(*) from pg_stat_activity where wait_event = 'SyncRep' and pid = " + pid;
    await().until(() -> primary.sql(waits).equals("1"));
    return new WaitingCommit(pid, answer);
  }

  private static Outcome insert(SuperuserSession session, int row) {
    try (session;
        Statement statement = session.connection().createStatement()) {
      session.disableTimeout();
      statement.execute("insert into public.t values (" + row + ")");
      return statement.getWarnings() == null ? Outcome.SUCCESS : Outcome.UNCONFIRMED_SUCCESS;
    } catch (SQLException e) {
      return Outcome.ERROR;
    }
  }

  /** Sends the signal of a cancel request, and waits until it is pending or has had its effect. */
  void cancel() {
    Libc.kill(pid, Libc.SIGINT);
    await()
        .until(() ->
            answer.isDone()
                || ProcessStatus.find(pid).filter(s -> s.isPending(Libc.SIGINT)).isPresent());
  }

  boolean isStopped() {
    return RunningProcesses.find(pid).filter(process -> process.state() == 'T').isPresent();
  }

  Outcome outcome() throws Exception {
    return answer.get(TestServer.WAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
