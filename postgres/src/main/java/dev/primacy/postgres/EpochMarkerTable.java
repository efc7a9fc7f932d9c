package dev.primacy.postgres;

import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.id.Epoch;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.BackgroundSession;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads epoch markers: each new primary commits one row to the table {@code
 * primacy.epoch}, under the loaded durability rule. This happens in the background, because
 * PostgreSQL has no time limit for a commit that waits for a standby.
 *
 * <p>If the table is missing or not {@linkplain PrimacyDatabase trusted}, the commit holds a WAL
 * message instead. So writes resume all the same. Standbys then show no marker until the table is
 * back.
 */
public final class EpochMarkerTable implements AutoCloseable {

  public static final String TABLE =
      """
      create table if not exists primacy.epoch (
        epoch bigint primary key, node text not null, decision bigint not null,
        timeline int not null, at timestamptz not null default now())
      """;

  private static final String NEWEST = "select coalesce(max(epoch), 0) from primacy.epoch";

  private static final String WRITE =
      """
      insert into primacy.epoch (epoch, node, decision, timeline, at) values (?, ?, ?,
        ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int, now())
      on conflict (epoch) do update
        set node = excluded.node, decision = excluded.decision, timeline = excluded.timeline, at = now()
      """;

  private static final String HAS_TABLE =
      "select current_database() = 'primacy' and to_regclass('primacy.epoch') is not null";
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private final LocalInstance instance;
  private final AtomicReference<@Nullable Attempt> latest = new AtomicReference<>();
  private final AtomicReference<Acknowledged> acknowledged =
      new AtomicReference<>(new Acknowledged(0, Epoch.NONE));
  private Epoch replayed = Epoch.NONE;
  private @Nullable Deadline notBefore;

  public EpochMarkerTable(LocalInstance instance) {
    this.instance = instance;
  }

  /** The newest acknowledged epoch, with the incarnation of the server in which it was written. */
  private record Acknowledged(long incarnation, Epoch epoch) {}

  /** One commit of a marker, in progress or ended. */
  private record Attempt(long incarnation, Epoch epoch, BackgroundSession session) {}

  /** Begins to write the marker. While a commit of the same epoch waits, no second one begins. */
  public EffectOutcome beginWrite(WriteMarker effect, long incarnation) throws SQLException {
    Attempt before = latest.get();
    if (before != null && before.incarnation == incarnation) {
      boolean same = before.epoch.equals(effect.epoch());
      if (same
          && (!before.session.hasEnded()
              || lastAcknowledgedEpoch(incarnation).equals(effect.epoch()))) {
        return EffectOutcome.DONE;
      }
      before.session.close();
    }
    LocalServerSettings config = instance.config();
    BackgroundSession writing =
        BackgroundSession.begin(
            "marker-" + effect.epoch(),
            config.times(),
            answer -> openSession(config, answer),
            session -> write(session, effect, incarnation));
    latest.set(new Attempt(incarnation, effect.epoch(), writing));
    return EffectOutcome.DONE;
  }

  /** Opens a session in the table's database or, if that is missing or closed, in another one. */
  public static SuperuserSession openSession(LocalServerSettings config, Duration answer)
      throws SQLException {
    try {
      return SuperuserSession.open(config, PrimacyDatabase.NAME, answer);
    } catch (SQLException e) {
      if (!SuperuserSession.lacksDatabase(e)) {
        throw e;
      }
      return SuperuserSession.open(config, answer);
    }
  }

  private void write(SuperuserSession session, WriteMarker effect, long incarnation)
      throws SQLException {
    Connection connection = session.connection();
    connection.setAutoCommit(false);
    session.execute("set local synchronous_commit = on");
    if (session.queryOne(HAS_TABLE, row -> row.getBoolean(1))
        && PrimacyDatabase.explainIfUntrusted(connection).isEmpty()) {
      try (PreparedStatement insert = connection.prepareStatement(WRITE)) {
        insert.setLong(1, effect.epoch().number());
        insert.setString(2, effect.node().name());
        insert.setLong(3, effect.decision());
        insert.executeUpdate();
      }
    } else {
      session.execute("select pg_logical_emit_message(true, 'primacy', '')");
    }
    connection.clearWarnings();
    connection.commit();
    // If the wait for standbys was cancelled, COMMIT succeeds with a warning. The row may then be
    // on the primary alone, so it does not count.
    if (connection.getWarnings() == null) {
      acknowledged.set(new Acknowledged(incarnation, effect.epoch()));
    }
  }

  /** Returns the newest epoch whose marker was acknowledged in this incarnation of the server. */
  public Epoch lastAcknowledgedEpoch(long incarnation) {
    Acknowledged newest = acknowledged.get();
    return newest.incarnation() == incarnation ? newest.epoch() : Epoch.NONE;
  }

  /** Forgets what was written, because somebody has removed it. The agent then writes it again. */
  public void forgetWritten() {
    acknowledged.set(new Acknowledged(0, Epoch.NONE));
  }

  /**
   * Returns the newest epoch whose marker this standby has replayed; {@link Epoch#NONE} if there is
   * no such table yet.
   */
  public Epoch readReplayed() throws IOException {
    if (notBefore != null && !notBefore.hasPassed()) {
      return replayed;
    }
    try {
      if (isUnread() && !PrimacyDatabase.exists(instance.session())) {
        notBefore = Deadline.after(RETRY_INTERVAL); // the server would log each refused login
        return replayed;
      }
      SuperuserSession session = instance.markerSession();
      if (PrimacyDatabase.explainIfUntrusted(session.connectionForQueries()).isEmpty()) {
        replayed = session.queryOne(NEWEST, row -> new Epoch(row.getLong(1)));
        notBefore = null;
      } else {
        // The session is not kept, because another database may get this database's name.
        session.close();
        notBefore = Deadline.after(RETRY_INTERVAL);
      }
    } catch (SQLException e) {
      notBefore = Deadline.after(RETRY_INTERVAL);
    }
    return replayed;
  }

  /** Returns whether the last attempt to read the marker had no result. */
  public boolean isUnread() {
    return notBefore != null;
  }

  public Epoch lastReplayed() {
    return replayed;
  }

  /** Forgets the replayed epoch, because a new incarnation of the server may show an older one. */
  public void forgetReplayed() {
    replayed = Epoch.NONE;
    notBefore = null;
  }

  @Override
  public void close() {
    Attempt attempt = latest.get();
    if (attempt != null) {
      attempt.session.close();
    }
  }
}
