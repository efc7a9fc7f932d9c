package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.PgBackRest;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A clone comes from a backup of real pgBackRest. */
class PgBackRestCloneIT extends ArchivingFixture {

  @Override
  Path binDir() {
    return TestPostgres.forDebianTools();
  }

  @Test
  void pgBackRestReusesOldFilesOnlyIfTheClusterCanSpareThem() throws Exception {
    PgBackRest tool = new PgBackRest(cluster.root().resolve("pgbackrest"));
    tool.createStanza(a.forPgBackRest());
    archiveWith(a, tool.archiveCommand());
    restoreCommand = tool.restoreCommand();
    Path linked = Files.createDirectory(cluster.root().resolve("linked"));
    Path link = Files.createSymbolicLink(a.config.dataDir().resolve("linked"), linked);
    Files.createFile(
        Files.createDirectories(ReplacementPaths.of(a.config).workDirectory()).resolve("left"));
    tool.backUp(a.forPgBackRest());
    assertThat(tool.repository().resolve("backup/main/latest/backup.manifest"))
        .content()
        .doesNotContain(ReplacementPaths.WORK);
    Files.delete(link);
    Path newer = Files.createFile(linked.resolve("newer"));
    TestServer b = stopped("b");
    // As on a real host, the file names the data directory, which is gone during a restore.
    Files.writeString(
        tool.repository().resolveSibling("pgbackrest.conf"),
        "link-all=y\n[global:archive-get]\narchive-async=y\n[main]\npg1-path=%s\n"
            .formatted(b.config.dataDir()),
        StandardOpenOption.APPEND);
    String segment = writeAndRemove(a, 2);
    Path spool = tool.repository().resolveSibling("spool");
    assertThat(
            new WalArchive(() -> Optional.of(restoreCommand), b.config.dataDir())
                .tryFetch(segment, cluster.root().resolve("fetched"), Deadline.after(busyTimeout)))
        .isTrue();
    assertThat(spool).as("the agent's own fetch keeps out of the spool").doesNotExist();
    CloneSettings delta = by(tool.command("restore --delta --pg1-path=\"%d\""));
    Path file = b.config.dataDir().resolve("base/1/1255");
    for (boolean mayOverwrite : List.of(false, true)) {
      Path before = Files.createLink(cluster.root().resolve("before-" + mayOverwrite), file);
      b.does(order(b, a, delta, new CloneOptions(false, mayOverwrite, List.of())));
      assertThat(fallbacks(b)).isEmpty();
      assertThat(newer).as("a file behind a link of the backup").exists();
      assertThat(Files.isSameFile(before, file)).isEqualTo(mayOverwrite);
    }
    assertThat(spool).as("the replay has fetched ahead").isNotEmptyDirectory();
    follows(b, a, "1 2");
  }
}
