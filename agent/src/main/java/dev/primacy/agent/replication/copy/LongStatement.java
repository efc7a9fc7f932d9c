package dev.primacy.agent.replication.copy;

import dev.primacy.os.Deadline;
import dev.primacy.os.TaskSupervisor;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** An SQL statement that may take minutes, and for which a newer order must not wait. */
@FunctionalInterface
public interface LongStatement {

  void execute() throws SQLException;

  /** Returns false if the deadline passes first. The caller must then close the connection. */
  static boolean run(LongStatement statement, Deadline deadline) throws SQLException, IOException {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          statement.execute();
          return true;
        });
    TaskSupervisor.spawn("long-statement", task);
    if (!deadline.await(Duration.ofMillis(10), task::isDone)) {
      return false;
    }
    if (task.state() == Future.State.FAILED && task.exceptionNow() instanceof SQLException e) {
      throw e;
    }
    return task.resultNow();
  }
}
