package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.node.ContractWorld.Hold;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.CompleteWalRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests WAL that ends inside a record. A standby has such WAL if its primary fails during a bulk
 * load.
 */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class CompleteWalRecordsIT {

  private static final long SEGMENT = 16 << 20;
  private static final Pattern START = Pattern.compile(".* lsn: ([0-9A-F]+/[0-9A-F]+), .*");
  private static final Pattern STREAMS =
      Pattern.compile(" at ([0-9A-F]+/[0-9A-F]+) on timeline 2\n");
  private static final int FREEZES = 8;

  private static final String LOAD =
      """
      do $$ begin
        for i in 1..%d loop
          perform pg_logical_emit_message(false, 'x', repeat('x', (random() * 60000)::int));
          perform pg_logical_emit_message(false, 'x', 'x');
        end loop;
      end $$
      """;

  private static final String FILL_SEGMENT =
      """
      do $$ declare
        first text := pg_walfile_name(pg_current_wal_insert_lsn());
      begin
        while first = pg_walfile_name(pg_current_wal_insert_lsn()) loop
          perform pg_logical_emit_message(false, 'x', repeat('x', 1000000));
        end loop;
      end $$
      """;

  private TestCluster cluster;
  private TestServer primary;
  private final HeldReplay held = new HeldReplay();

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    primary = cluster.primary("a");
  }

  @AfterEach
  void end() throws IOException {
    held.close();
    cluster.close();
  }

  @Test
  void findsTheEndsThatPostgresqlsOwnProgramFinds() throws Exception {
    Lsn from = Lsn.parse(primary.sql("select pg_current_wal_lsn()"));
    try (SuperuserSession session = primary.session()) {
      session.execute(LOAD.formatted(200));
      session.execute("select pg_switch_wal()");
      session.execute(LOAD.formatted(200));
    }
    Lsn until = Lsn.parse(primary.sql("select pg_switch_wal()"));
    TreeSet<Long> starts = new TreeSet<>(starts(from, until));
    assertThat(starts).hasSizeGreaterThan(800);
    CompleteWalRecords records =
        new CompleteWalRecords(primary.config.directory().walDirectory(), SEGMENT);
    long step = (until.value() - from.value()) / 20_000;
    for (long upTo = starts.first() + 1; upTo < starts.last(); upTo += step) {
      requireLast(records.findEndBefore(1, new Lsn(upTo)).orElseThrow().value(), upTo, starts);
    }
    // The first page of a segment has no record yet, and the last segment may end with empty pages.
    for (long upTo = starts.first() / SEGMENT * SEGMENT + SEGMENT + 1;
        upTo < starts.last();
        upTo += SEGMENT) {
      requireLast(records.findEndBefore(1, new Lsn(upTo)).orElseThrow().value(), upTo, starts);
    }
  }

  private static void requireLast(long end, long upTo, NavigableSet<Long> starts) {
    String where = "%X".formatted(upTo);
    // After a WAL switch a file counts to its end, even if the rest was not received.
    assertThat(end <= upTo || end % SEGMENT == 0).as(where).isTrue();
    // A record begins after its page's header, but the previous record ends before that header.
    Long next = starts.ceiling(end);
    assertThat(next - end).as(where).isIn(0L, 24L, 40L);
    Long after = starts.higher(next);
    assertThat(after == null || after > upTo).as(where + ": the next one is not whole").isTrue();
  }

  private List<Long> starts(Lsn from, Lsn until) throws IOException {
    List<Long> starts = new ArrayList<>();
    List<String> command =
        List.of(
            primary.config.binaryPath("pg_waldump").toString(),
            "--path=" + primary.config.directory().walDirectory(),
            "--start=" + from,
            "--end=" + until);
    EffectOutcome read =
        EffectOutcome.of(
            new ProgramRunner(command)
                .onLine(line -> {
                  Matcher start = START.matcher(line);
                  if (start.matches()) {
                    starts.add(Lsn.parse(start.group(1)).value());
                  }
                })
                .run(Deadline.after(TestServer.WAIT_TIMEOUT)));
    assertThat(read).isEqualTo(EffectOutcome.DONE);
    return starts;
  }

  @Test
  void aStandbyNeverReportsLessThanBefore() throws Exception {
    TestServer standby = cluster.standby("b", primary, 11);
    for (int i = 0; i < FREEZES; i++) {
      Thread load = Thread.ofVirtual().start(this::load);
      Position reported = standby.standby().end();
      long enough = reported.lsn().value() + (20 << 20) + i * 1_000_003L;
      TestCluster.await()
          .pollDelay(Duration.ZERO)
          .until(() -> standby.standby().end().lsn().value() > enough);
      primary.signalAll(Libc.SIGSTOP);
      reported = standby.standby().end();
      standby.does(new Detach());
      TestCluster.await().until(() -> standby.standby().settled());
      assertThat(standby.standby().end()).isGreaterThanOrEqualTo(reported);
      Position settled = standby.standby().end();
      TestCluster.await().until(() -> !standby.standby().replayed().isBefore(settled.lsn()));
      assertThat(standby.standby().end()).as("when all is replayed").isEqualTo(settled);
      primary.signalAll(Libc.SIGCONT);
      load.join();
      follow(standby, primary);
    }
  }

  /**
   * After such a failover, PostgreSQL would ask the new primary for the rest of the old record, in
   * the next segment.
   */
  @ParameterizedTest
  @EnumSource
  void aStandbyFollowsAlthoughItsLastRecordReachesIntoTheNextSegment(Then then) throws Exception {
    TestServer next = cluster.detached("b");
    TestServer follower = cluster.detached("c");
    Position end = endInsideARecord(next, follower);
    if (then == Then.REPLAY_IS_BEHIND) {
      // Then nothing shows yet where its WAL ends.
      held.begin(Hold.PAUSED, follower, next);
    }
    next.does(new Promote(new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    if (then == Then.THE_NEXT_SEGMENT_EXISTS) {
      try (SuperuserSession session = next.session()) {
        session.execute(LOAD.formatted(400));
        session.execute("select pg_switch_wal()");
      }
    }
    follow(follower, next);
    TestCluster.await().until(() -> follower.standby().end().compareTo(end) > 0);
    if (then != Then.REPLAY_IS_BEHIND) {
      assertThat(
              ReplacementPaths.of(follower.config)
                  .quarantineDirectory()
                  .resolve("changed-segments/1"))
          .isNotEmptyDirectory();
      // It never asks for a later segment before it has the one in which the timeline begins.
      long segment = end.lsn().value() / SEGMENT * SEGMENT;
      assertThat(streamed(follower)).startsWith(new Lsn(segment));
    }
  }

  /** An adoption attaches each standby to its primary again, and must not restart it. */
  @Test
  void aStandbyGetsTheRestOfItsLastRecordFromTheSamePrimary() throws Exception {
    TestServer follower = cluster.detached("b");
    Position end = endInsideARecord(follower);
    long incarnation = follower.facts().incarnation();
    follow(follower, primary);
    TestCluster.await().until(() -> follower.standby().end().compareTo(end) > 0);
    assertThat(follower.facts().incarnation()).isEqualTo(incarnation);
  }

  /** Returns where the server began to stream WAL of the second timeline, each time. */
  private static List<Lsn> streamed(TestServer server) throws IOException {
    return STREAMS.matcher(server.log()).results().map(r -> Lsn.parse(r.group(1))).toList();
  }

  /** Does what the agent does: it starts a server that has ended, and attaches it again. */
  private void follow(TestServer follower, TestServer next) {
    long grant = cluster.number();
    String name = follower.grant(grant).applicationName();
    Attach attach =
        new Attach(
            new ObservedServer.Upstream(next.address(), name), grant, next.primary().lineage());
    TestCluster.await()
        .until(() -> {
          if (follower.facts().server() instanceof ObservedServer.Down) {
            follower.does(new StartDetached());
          }
          return follower.local.perform(attach)
              && follower.facts().server() instanceof ObservedServer.Standby
              && next.primary()
                  .findWalsender(name)
                  .filter(ObservedServer.Walsender::streaming)
                  .isPresent();
        });
  }

  enum Then {
    THE_NEW_PRIMARY_IS_IDLE,
    THE_NEXT_SEGMENT_EXISTS,
    REPLAY_IS_BEHIND
  }

  /** Gives both servers the WAL of the primary up to the end of a segment. */
  private Position endInsideARecord(TestServer... servers) throws Exception {
    String segment = primary.sql("select pg_walfile_name(pg_current_wal_insert_lsn())");
    try (SuperuserSession session = primary.session()) {
      session.execute(FILL_SEGMENT);
      session.execute("select pg_switch_wal()");
    }
    for (TestServer server : servers) {
      server.does(new Stop());
      for (String name : DivergedServers.names(primary.config.directory().walDirectory())) {
        if (name.length() == segment.length() && name.compareTo(segment) <= 0) {
          Files.copy(
              primary.config.directory().walDirectory().resolve(name),
              server.config.directory().walDirectory().resolve(name),
              StandardCopyOption.REPLACE_EXISTING);
        }
      }
      server.does(new StartDetached());
      TestCluster.await().until(() -> server.standby().settled());
    }
    Position end = servers[0].standby().end();
    assertThat(end.lsn().value() % SEGMENT).as("inside the segment").isPositive();
    return end;
  }

  private void load() {
    try (SuperuserSession session = primary.session()) {
      session.disableTimeout();
      session.execute(LOAD.formatted(2000));
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
