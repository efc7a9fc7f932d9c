package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests rewound data that cannot start. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class RebuildCheckIT extends RejoinFixture {

  private static final long ORDER = 41;

  private Path mark; // a file that no clone has
  private Path middle; // a segment between the fork and the end of the rewind

  @BeforeEach
  void rewind() throws Exception {
    b.execute("select pg_switch_wal()", "create table public.more ()");
    middle = Path.of("pg_wal", b.sql("select pg_walfile_name(pg_switch_wal())"));
    a.local.setGoal(new Goal.Rebuild(ORDER, b.address(), 0, false));
    a.does(new Rewind(b.address(), ORDER));
    mark = Files.createFile(ArchivingFixture.mark(a));
  }

  @Test
  void damagedWalIsFetchedAgain() throws Exception {
    damage(a.config.dataDir().resolve(middle));

    startUntilItFails();
    a.does(new Clone(b.address(), ORDER));

    assertThat(mark).exists();
    assertThat(a.facts().rebuild().failed()).isFalse();
    parted.follows();
  }

  @Test
  void theNodeIsClonedIfNobodyHasItsWal() throws Exception {
    Files.delete(a.config.dataDir().resolve(middle));
    Files.delete(b.config.dataDir().resolve(middle));

    startUntilItFails();
    a.does(new Clone(b.address(), ORDER));

    assertThat(mark).doesNotExist();
    parted.follows();
  }

  @Test
  void aRecoveryThatKeepsFailingLeadsToOneCloneUnlessTheHostIsTheCause() throws Exception {
    Path origins = a.config.dataDir().resolve("pg_logical/replorigin_checkpoint");
    assertThat(origins.toFile().setReadable(false)).isTrue();
    assertThat(failToStart().rebuild().failed()).isFalse();

    DurableFiles.write(origins, "damaged");
    assertThat(failToStart().rebuild().failed()).isTrue();
    a.does(new Clone(b.address(), ORDER));
    assertThat(mark).doesNotExist();

    DurableFiles.write(origins, "damaged");
    assertThat(failToStart().rebuild().failed()).isFalse();
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("wrong magic");
    Files.delete(origins);
    parted.follows();
    assertThat(a.facts().describeTrouble()).isEmpty();
  }

  static void damage(Path segment) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      file.seek(64);
      file.writeLong(-1);
    }
  }

  private LocalFacts failToStart() {
    for (int start = 0; start < 4; start++) {
      a.refuses(new StartDetached());
    }
    return a.facts();
  }

  private void startUntilItFails() {
    var start = CompletableFuture.supplyAsync(() -> a.local.perform(new StartDetached()));
    TestCluster.await()
        .until(() -> {
          Optional<Postmaster> server = Postmaster.of(a.config.dataDir());
          return server.isPresent() && server.get().findReplayedSegment().isPresent();
        });
    Copying replay = a.details().getCopying();
    assertThat(replay.getMethod()).isEqualTo("replaying WAL");
    assertThat(replay.getTotalBytes()).isGreaterThan(replay.getDoneBytes());
    TestCluster.await().until(() -> a.facts().rebuild().failed());
    assertThat(a.details().hasCopying()).isFalse();
    assertThat(a.facts().describeTrouble().orElseThrow())
        .contains(middle.getFileName() + " is missing or damaged");
    a.local.cancelEffect();
    var _ = start.join();
    a.does(new Stop());
  }
}
