package dev.primacy.postgres.session;

import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.ShutdownLimits;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Runs the checkpoints that are ordered, one at a time in a thread of its own. A checkpoint may
 * take minutes, and the agent must still observe the server meanwhile.
 */
public final class Checkpoints implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final String NEXT_OF_BACKLOG =
      """
      select case when count(*) > 1 then min(name) else '' end from pg_ls_archive_statusdir()
      where name like '%.ready' and current_setting('archive_mode') <> 'off'
      """;

  private final LocalServerSettings config;
  private volatile @Nullable BackgroundSession session;
  private volatile Done done = new Done(0, 0);
  private Done begun = new Done(0, 0);

  /** The newest completed checkpoint, with the incarnation of the server that completed it. */
  private record Done(long incarnation, long number) {}

  public Checkpoints(LocalServerSettings config) {
    this.config = config;
  }

  /** Returns the number of the newest checkpoint completed in this incarnation, or 0. */
  public long completed(long incarnation) {
    Done newest = done;
    return newest.incarnation() == incarnation ? newest.number() : 0;
  }

  public EffectOutcome begin(long number, long incarnation) throws SQLException {
    Done wanted = new Done(incarnation, number);
    BackgroundSession before = session;
    boolean underWay = wanted.equals(begun) && before != null && !before.hasEnded();
    if (underWay || wanted.equals(done)) {
      return EffectOutcome.DONE;
    }
    close();
    begun = wanted;
    session =
        BackgroundSession.begin(
            "checkpoint-" + number,
            config.times(),
            answer -> SuperuserSession.open(config, answer),
            opened -> run(opened, wanted));
    return EffectOutcome.DONE;
  }

  private void run(SuperuserSession opened, Done wanted) throws SQLException, IOException {
    opened.execute("checkpoint");
    if (awaitArchiver(opened)) {
      opened.execute("checkpoint");
    }
    done = wanted;
  }

  /**
   * Lets a working archiver catch up while clients can still write, because the shutdown would wait
   * for it. Returns whether it was behind.
   */
  private static boolean awaitArchiver(SuperuserSession opened) throws SQLException, IOException {
    String next = nextOfBacklog(opened);
    boolean behind = !next.isEmpty();
    while (!next.isEmpty() && movesOn(opened, next)) {
      next = nextOfBacklog(opened);
    }
    return behind;
  }

  private static boolean movesOn(SuperuserSession opened, String file)
      throws SQLException, IOException {
    return Deadline.in(ShutdownLimits.FOR_SERVER)
        .await(INTERVAL, () -> !nextOfBacklog(opened).equals(file));
  }

  private static String nextOfBacklog(SuperuserSession opened) throws SQLException {
    return opened.one(NEXT_OF_BACKLOG, row -> row.getString(1));
  }

  @Override
  public void close() {
    BackgroundSession open = session;
    if (open != null) {
      open.close();
    }
  }
}
