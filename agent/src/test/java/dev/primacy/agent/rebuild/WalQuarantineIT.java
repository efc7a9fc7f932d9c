package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that WAL that only one node had is kept when its data are replaced. */
@ExtendWith(OrdinaryUser.class)
class WalQuarantineIT extends RejoinFixture {

  @Test
  void whatOnlyItHeldIsInQuarantine() throws Exception {
    String lost = lostCommit();
    a.does(new Rewind(b.address(), 41));
    Path kept = parted.quarantine().resolve("41-timeline-1");
    assertThat(records(kept)).anyMatch(r -> r.contains("COMMIT") && r.contains(lost));
    assertThat(Files.readString(kept.resolve("README"))).contains("pg_waldump -p . -t 1 -s ");
    assertThat(records(a.config.directory().walDirectory())).noneMatch(r -> r.contains(lost));
  }

  @Test
  void whatACloneReplacesIsInQuarantineToo() throws Exception {
    String lost = lostCommit();
    a.does(new Clone(b.address(), 41));
    assertThat(records(parted.quarantine().resolve("41-timeline-1")))
        .anyMatch(r -> r.contains("COMMIT") && r.contains(lost));
    parted.follows();
  }

  @Test
  void theNewestThreeAreKept() throws Exception {
    for (long order = 8; order <= 11; order++) {
      assertThat(save(order)).isEqualTo(EffectOutcome.DONE);
    }
    assertThat(DivergedServers.names(parted.quarantine()))
        .containsExactly("10-timeline-1", "11-timeline-1", "9-timeline-1");
  }

  @Test
  void aCopyThatFailsDoesNotCountAndLeavesNothing() throws Exception {
    Path unreadable = Files.createFile(a.config.directory().historyFiles().file(9));
    Files.setPosixFilePermissions(unreadable, Set.of());
    assertThat(save(8).toString()).contains("cannot save the diverged WAL");
    assertThat(parted.quarantine()).isEmptyDirectory();
  }

  private EffectOutcome save(long order) throws IOException {
    return new WalQuarantine(a.config, order)
        .saveDivergedWal(
            a.config.directory(),
            b.config.directory().historyFiles().readForks(2).getFirst(),
            WalQuarantine.TransferMode.COPY,
            Deadline.after(TestServer.WAIT_TIMEOUT));
  }

  /** Starts {@code a} and reads from it the transaction that no other node has. */
  private String lostCommit() throws Exception {
    a.does(new StartDetached());
    TestCluster.await().until(() -> a.standby().settled());
    String xid = a.sql("select xmin from public.t where n = " + DivergedServers.LOST);
    a.does(new Stop());
    return "tx: " + " ".repeat(Math.max(0, 10 - xid.length())) + xid + ",";
  }

  private List<String> records(Path wal) throws IOException {
    List<String> records = new ArrayList<>();
    List<String> command = new ArrayList<>(List.of(a.config.binaryPath("pg_waldump").toString()));
    command.addAll(List.of("-p", wal.toString(), "-t", "1", "-r", "Transaction"));
    command.addAll(List.of("-s", b.primary().lineage().branches().getFirst().lsn().toString()));
    // pg_waldump fails at the end of the records, as at the end of any WAL.
    var _ =
        new ProgramRunner(command)
            .onLine(records::add)
            .run(Deadline.after(TestServer.WAIT_TIMEOUT));
    return records;
  }
}
