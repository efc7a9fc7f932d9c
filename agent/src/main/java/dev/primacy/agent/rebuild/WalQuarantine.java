package dev.primacy.agent.rebuild;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.server.commit.LostCommitsFile;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the WAL that only this node has, before the node's data are replaced. Operators can examine
 * the copy. The newest three copies are kept.
 */
final class WalQuarantine {

  private static final Logger LOGGER = LoggerFactory.getLogger(WalQuarantine.class);
  private static final int KEPT = 3;
  private static final Pattern NAME = Pattern.compile("\\d+-timeline-\\d+");

  private final LocalServerSettings config;
  private final long token;

  WalQuarantine(LocalServerSettings config, long token) {
    this.config = config;
    this.token = token;
  }

  /** How a file gets into the quarantine. */
  enum TransferMode {
    /** By a hard link, which needs no space. For data that are no longer written to. */
    SHARE,
    /** By a copy. For data that are about to be overwritten in place. */
    COPY
  }

  /** Saves the WAL that {@code directory} has from {@code divergence} on. */
  EffectOutcome saveDivergedWal(
      DataDirectory directory, Fork divergence, TransferMode mode, Deadline deadline)
      throws IOException {
    Path all = ReplacementPaths.of(config).quarantineDirectory();
    Path kept = all.resolve(token + "-timeline-" + divergence.timeline());
    if (Files.exists(kept)) {
      return EffectOutcome.DONE;
    }
    long segmentBytes = ControlData.of(config, directory, deadline).segmentBytes();
    List<Path> files =
        new ArrayList<>(directory.segments().listFilesFrom(divergence, segmentBytes));
    files.addAll(directory.historyFiles().listFiles());
    Path draft = all.resolve("draft");
    DurableFiles.deleteTree(draft);
    Files.createDirectories(
        draft, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    try {
      for (Path file : files) {
        transfer(file, draft.resolve(file.getFileName()), mode);
      }
      DurableFiles.write(draft.resolve("README"), formatReadme(divergence));
      if (!divergence.lsn().equals(Lsn.ZERO)) { // otherwise nobody knows which commits are lost
        LostCommitsFile.recordRebuild(config, token, divergence.lsn(), kept);
      }
    } catch (IOException e) {
      DurableFiles.deleteTree(draft);
      return EffectOutcome.failed("cannot save the diverged WAL: " + e.getMessage(), e);
    }
    DurableFiles.move(draft, kept);
    deleteOlder(all);
    return EffectOutcome.DONE;
  }

  private static void transfer(Path file, Path target, TransferMode mode) throws IOException {
    if (mode == TransferMode.SHARE && isShared(file, target)) {
      return;
    }
    CopySpace.require(DurableFiles.parentOf(target), Files.size(file));
    try (FileChannel from = FileChannel.open(file, READ);
        FileChannel to = FileChannel.open(target, CREATE_NEW, WRITE)) {
      for (long done = 0; done < from.size(); ) {
        done += from.transferTo(done, from.size() - done, to);
      }
      to.force(true);
    }
  }

  /** Tries to create a hard link. This fails if {@code pg_wal} is on another file system. */
  private static boolean isShared(Path file, Path target) {
    try {
      Files.createLink(target, file);
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  private String formatReadme(Fork divergence) {
    return """
    Order %d replaced the data of this node. These files contain the WAL that only this node had,
    from %s on timeline %s. To read it:

      pg_waldump -p . -t %s -s %s
    Add "| grep COMMIT" to list its commits. These include commits for which no client got a
    success. The error at the end of the WAL is normal.
    """
        .formatted(
            token,
            divergence.lsn(),
            divergence.timeline(),
            divergence.timeline(),
            divergence.lsn());
  }

  private static void deleteOlder(Path all) throws IOException {
    List<Path> kept = new ArrayList<>();
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(
            all, p -> NAME.matcher(String.valueOf(p.getFileName())).matches())) {
      entries.forEach(kept::add);
    }
    kept.sort(Comparator.comparingLong(WalQuarantine::parseToken));
    for (Path old : kept.subList(0, Math.max(0, kept.size() - KEPT))) {
      DurableFiles.deleteTree(old);
      LOGGER.info(
          "{} was deleted, because the quarantine keeps only the last {} copies", old, KEPT);
    }
  }

  private static long parseToken(Path kept) {
    String name = String.valueOf(kept.getFileName());
    return Long.parseLong(name.substring(0, name.indexOf('-')));
  }
}
