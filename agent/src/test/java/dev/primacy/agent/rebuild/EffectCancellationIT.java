package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.id.Address;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that a long effect ends soon after a newer order has replaced it, and changes nothing more.
 */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class EffectCancellationIT extends RejoinFixture {

  private static final ExecutorService THREADS = Executors.newVirtualThreadPerTaskExecutor();
  private static final Deadline OVER = Deadline.after(TestServer.WAIT_TIMEOUT, () -> true);
  private static final long SOON_SECONDS = 5;

  @Test
  void aCopyDoesNotWaitForTheCheckpointOfItsSource() throws Exception {
    // Later versions are rewound without a checkpoint.
    LocalEffect copy =
        b.config.directory().readMajorVersion() == 15
            ? new Rewind(b.address(), 41)
            : new Clone(b.address(), 41);
    int checkpointer = checkpointer();
    assertThat(Libc.kill(checkpointer, Libc.SIGSTOP)).isTrue();
    try {
      Future<Boolean> rewound = begin(copy);
      TestCluster.await()
          .until(() ->
              b.sql("select count(*) from pg_stat_activity where wait_event = 'CheckpointStart'")
                  .equals("1"));
      a.local.cancelEffect();
      assertThat(rewound.get(SOON_SECONDS, TimeUnit.SECONDS)).isFalse();
    } finally {
      Libc.kill(checkpointer, Libc.SIGCONT);
    }
    assertThat(a.facts().describeTrouble().orElseThrow())
        .containsAnyOf("checkpoint", "pg_basebackup was cancelled");
    a.does(new Rewind(b.address(), 41));
  }

  @Test
  void aCloneIsNotVerifiedToTheEnd() throws Exception {
    Path verifies = parted.cluster.root().resolve("verifies");
    String script = "touch " + verifies + "; exec sleep 60";
    a.restartAgent(parted.withProgram("pg_verifybackup", script));
    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(verifies));
    assertThat(a.details().getCopying().getMethod()).isEqualTo("verifying the copy");
    a.local.cancelEffect();
    assertThat(cloned.get(SOON_SECONDS, TimeUnit.SECONDS)).isFalse();
    assertThat(a.facts().token()).as("of what is in place").hasValue(1);
  }

  /** If WAL is on another file system, it is copied instead of linked, which may take long. */
  @Test
  void observationsContinueWhileACloneQuarantinesWal() throws Exception {
    Path keeps = parted.cluster.root().resolve("keeps");
    Path enough = parted.cluster.root().resolve("enough");
    String script =
        "touch %s; until [ -e %s ]; do sleep 0.02; done; exec \"$REAL\" \"$@\""
            .formatted(keeps, enough);
    a.restartAgent(parted.withProgram("pg_controldata", script));
    Future<Boolean> cloned = begin(new Clone(b.address(), 41));
    TestCluster.await().until(() -> Files.exists(keeps));
    try {
      Future<LocalFacts> observation = THREADS.submit(() -> a.facts());
      assertThat(observation.get(SOON_SECONDS, TimeUnit.SECONDS).server())
          .isEqualTo(new ObservedServer.Down(false));
    } finally {
      Files.createFile(enough);
    }
    assertThat(cloned.get()).isTrue();
    parted.follows();
  }

  @Test
  void nothingChangesPlacesUnderAnOrderThatCountsNoMore() throws Exception {
    Path data = a.config.dataDir();
    LocalInstance instance = new LocalInstance(a.config);
    Address source = Address.parse(b.address()).orElseThrow();
    DataDirectoryRewinder rewinding =
        new DataDirectoryRewinder(instance, new CloneSlots(instance::config), source, 41, _ -> {});
    assertThat(rewinding.moveAside(OVER)).isInstanceOf(EffectOutcome.Failed.class);
    DataDirectoryCloner cloning =
        new DataDirectoryCloner(
            instance, new CloneSlots(() -> a.config), Optional.of(source), 41, _ -> {});
    Deadline inTime = Deadline.after(TestServer.WAIT_TIMEOUT);
    assertThat(cloning.copyFromPrimary(inTime)).isEqualTo(EffectOutcome.DONE);
    assertThat(cloning.swapCopyIntoPlace(OVER)).isInstanceOf(EffectOutcome.Failed.class);
    assertThat(new DataDirectory(data).readToken()).hasValue(1);
    assertThat(instance.replacementPaths().cloneDirectory()).isNotEmptyDirectory();
    instance.close();
  }

  private Future<Boolean> begin(LocalEffect effect) {
    return THREADS.submit(() -> a.local.perform(effect));
  }

  private int checkpointer() throws IOException {
    return Postmaster.of(b.config.dataDir()).orElseThrow().listChildren().stream()
        .map(RunningProcesses.ProcessInfo::pid)
        .filter(pid -> RunningProcesses.readTitle(pid).contains("checkpointer"))
        .findFirst()
        .orElseThrow();
  }
}
