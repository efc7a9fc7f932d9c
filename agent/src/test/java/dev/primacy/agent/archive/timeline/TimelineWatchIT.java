package dev.primacy.agent.archive.timeline;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_FOREIGN_TIMELINE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HISTORY_NOT_ARCHIVED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HISTORY_NOT_STREAMED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_TIMELINE_CLASH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests history files with a real archiver, whose command refuses every name that it has. */
@ExtendWith(OrdinaryUser.class)
class TimelineWatchIT {
  private TestCluster cluster;
  private Path archive;
  private Path down;
  private Path clashes;
  private boolean readable;
  private int copiedUpTo;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    archive = Files.createDirectory(cluster.root().resolve("archive"));
    down = cluster.root().resolve("down");
    clashes = cluster.root().resolve("clashes");
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void theArchivedFileOfALostPromotionGetsNoSecondContentAndStopsNothing() throws Exception {
    TestServer lost = server("a");
    OrderedTimeline second = promote(lost, 2);
    await(lost, () -> Files.exists(archived(2)));
    lost.does(new LocalEffect.Stop());

    TestServer next = server("b");
    promote(next, 3, second);
    await(next, () -> reports(next, SERVER_FINDING_KIND_HISTORY_NOT_ARCHIVED));

    assertRestoreReaches(next);
    assertThat(clashes).doesNotExist();
  }

  @Test
  void aLaterPrimaryArchivesTheSameBytesThatLostPromotionsWrote() throws Exception {
    readable = true;
    Files.createFile(down);
    TestServer lost = server("a");
    OrderedTimeline second = promote(lost, 2);
    String original = Files.readString(file(lost, 2));
    restart(lost);
    OrderedTimeline third = promote(lost, 3);
    assertThat(Files.readString(file(lost, 2))).isEqualTo(original);
    lost.does(new LocalEffect.Stop());
    TestServer next = server("b");
    promote(next, 4, second, third);
    restart(next);
    Files.delete(down);

    promote(next, 6);
    await(
        next,
        () -> Files.exists(archived(2)) && next.config.directory().historyFiles().isNeutral(2));

    assertRestoreReaches(next);
    assertThat(archived(2)).hasSameBinaryContentAs(file(lost, 2));
    assertThat(archived(3)).hasSameBinaryContentAs(file(lost, 3));
    assertThat(archived(4)).hasSameBinaryContentAs(file(next, 4));
  }

  @Test
  void aForeignTimelineIsFoundBeforeASwitchoverAndAHigherOneRepairsTheRestore() throws Exception {
    readable = true;
    TestServer a = server("a");
    Files.writeString(archived(2), "1\t0/1000028\tof a copy\n");
    promote(a, 2);
    await(a, () -> reports(a, SERVER_FINDING_KIND_TIMELINE_CLASH));
    Files.delete(archived(2));

    Files.writeString(archived(3), "1\t0/1000028\tof a copy\n");
    a.does(new LocalEffect.Checkpoint(7, false));
    await(a, () -> a.primary().checkpointed() == 7);
    assertThat(a.facts().wal().archivedTimeline()).isEqualTo(3);
    configure(a);
    await(a, () -> reports(a, SERVER_FINDING_KIND_FOREIGN_TIMELINE));

    restart(a);
    Files.deleteIfExists(clashes);
    promote(a, 4);
    assertRestoreReaches(a);
    assertThat(clashes).doesNotExist();
  }

  @Test
  void aStreamedArchiveIsReportedForTheNumbersThatNobodyHasCopied() throws Exception {
    TestServer a = server("a");
    promote(a, 4);
    Path streamed = Files.createDirectory(cluster.root().resolve("streamed"));
    ProcessBuilder receiver =
        new ProcessBuilder(
            a.config.binaryPath("pg_receivewal").toString(),
            "-D" + streamed,
            "-dpostgresql://primacy_replication@" + a.address());
    receiver.environment().put("PGPASSWORD", "pass:replication");
    Process running = receiver.start();
    try {
      await(a, () -> Files.exists(streamed.resolve(HistoryFiles.fileName(4))));
      copiedUpTo = 2;
      configure(a);
      await(a, () -> reports(a, SERVER_FINDING_KIND_HISTORY_NOT_STREAMED));
      assertThat(a.details().getFindingsList())
          .anyMatch(f -> Findings.describe(f).contains("copy 00000003.history from"));
    } finally {
      running.destroyForcibly().waitFor();
    }
  }

  private TestServer server(String name) throws IOException {
    TestServer server = cluster.detached(name);
    configure(server);
    restart(server);
    return server;
  }

  /** Restarts the agent, which then checks everything at once. */
  private void configure(TestServer server) {
    String command =
        ("test -e %1$s && exit 1; if [ -e %2$s/%%f ]; then cmp %%p %2$s/%%f >>%3$s.log ||"
                + " touch %3$s; exit 1; fi; cp %%p %2$s/$$ && mv %2$s/$$ %2$s/%%f")
            .formatted(down, archive, clashes);
    BackupSettings backup =
        new BackupSettings(
            Optional.of(restoreCommand()).filter(_ -> readable),
            BackupSettings.DEFAULT.maxArchiveDelay(),
            Optional.empty(),
            Optional.empty(),
            copiedUpTo);
    PostgresConfiguration postgres =
        new PostgresConfiguration(
            new TreeMap<>(Map.of("archive_mode", "on", "archive_command", command)),
            List.of(),
            List.of(),
            new TreeMap<>(),
            backup,
            CloneSettings.DEFAULT);
    server.restartAgent(
        server.config.withClusterConfiguration(
            new ClusterConfiguration(1, Policy.QUORUM, postgres)));
  }

  private static void restart(TestServer server) {
    server.does(new LocalEffect.Stop());
    server.does(new LocalEffect.StartDetached());
  }

  /** Returns what the managers know of this promotion. */
  private OrderedTimeline promote(TestServer server, int number, OrderedTimeline... skipped) {
    await(server, () -> server.standby().settled());
    OrderedTimeline order =
        new OrderedTimeline(new Timeline(number, 4700L + number), server.standby().end());
    server.does(
        new LocalEffect.Promote(
            order.timeline(), cluster.number(), DurabilityRule.NONE_REQUIRED, List.of(skipped)));
    return order;
  }

  private void assertRestoreReaches(TestServer primary) throws Exception {
    primary.execute("create table public.newest ()");
    Path last = archive.resolve(primary.sql("select pg_walfile_name(pg_switch_wal())"));
    await(primary, () -> Files.exists(last));
    TestServer copy = cluster.detached("copy");
    copy.does(new LocalEffect.Stop());
    Path data = copy.config.dataDir();
    Files.move(data.resolve("standby.signal"), data.resolve("recovery.signal"));
    copy.byHand()
        .pgCtl(
            "start",
            "-l" + copy.config.serverLog(),
            "-o",
            "-c restore_command='" + restoreCommand() + "'");
    await(primary, () -> copy.sql("select pg_is_in_recovery()").equals("f"));
    assertThat(copy.sql("select to_regclass('public.newest') is not null"))
        .as(copy.log())
        .isEqualTo("t");
  }

  private String restoreCommand() {
    return "cp " + archive + "/%f %p";
  }

  private Path archived(int number) {
    return archive.resolve(HistoryFiles.fileName(number));
  }

  private static Path file(TestServer server, int number) {
    return server.config.directory().historyFiles().file(number);
  }

  private static boolean reports(TestServer server, ServerFindingKind kind) {
    return server.details().getFindingsList().stream().anyMatch(f -> f.getKind() == kind);
  }

  private static void await(TestServer observed, Callable<Boolean> condition) {
    TestCluster.await()
        .ignoreException(ClassCastException.class)
        .until(() -> {
          var _ = observed.facts(); // an observation begins the agent's background work
          return condition.call();
        });
  }
}
