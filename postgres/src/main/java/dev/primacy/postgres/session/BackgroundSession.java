package dev.primacy.postgres.session;

import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A session for one long statement, such as a checkpoint. It runs in a thread of its own. */
public final class BackgroundSession implements AutoCloseable {

  /** Opens a session, with a time limit for each answer during the login. */
  public interface Login {
    SuperuserSession open(Duration answer) throws SQLException;
  }

  /** The statements. If they fail, their outcome is unknown, and the caller has to begin again. */
  public interface Work {
    void run(SuperuserSession session) throws SQLException, IOException;
  }

  private volatile @Nullable SuperuserSession session;
  private volatile boolean ended;

  private BackgroundSession() {}

  /**
   * Begins the work. A slow login is repeated in the background, so that the agent keeps reporting.
   *
   * @throws SQLException if the server refuses the login
   */
  public static BackgroundSession begin(
      String name, LocalServerSettings.Times times, Login login, Work work) throws SQLException {
    BackgroundSession begun = new BackgroundSession();
    try {
      begun.session = login.open(times.observation());
    } catch (SQLException e) {
      if (!SuperuserSession.isTimeout(e)) {
        throw e;
      }
    }
    TaskSupervisor.spawn(name, () -> begun.run(times.busyTimeout(), login, work));
    return begun;
  }

  private void run(Duration busyTimeout, Login login, Work work) {
    SuperuserSession early = session;
    try (SuperuserSession opened = early != null ? early : login.open(busyTimeout)) {
      session = opened;
      if (!ended) {
        opened.disableTimeout();
        work.run(opened);
      }
    } catch (SQLException | IOException e) {
      // The work does not count as done. If it is still needed, it is ordered again.
    } finally {
      ended = true;
    }
  }

  public boolean hasEnded() {
    return ended;
  }

  @Override
  public void close() {
    ended = true;
    SuperuserSession open = session;
    if (open != null) {
      open.close();
    }
  }
}
