package dev.primacy.agent.server.commit;

import dev.primacy.api.v1.LostCommits;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps how many {@link CancelledCommits} each rebuild of this node has discarded. */
public final class LostCommitsFile {

  private static final Logger LOGGER = LoggerFactory.getLogger(LostCommitsFile.class);
  private static final int MAX_REBUILDS = 8; // about so many fit into a report
  private static final Pattern LINE = Pattern.compile("(?m)^(\\d{1,18}) (\\d{1,18}) (.+)$");

  private LostCommitsFile() {}

  /** Returns the newest first. */
  static List<LostCommits> read(LocalServerSettings config) throws IOException {
    return LINE.matcher(DurableFiles.read(AgentFile.LOST_COMMITS.pathIn(config)).orElse(""))
        .results()
        .limit(MAX_REBUILDS)
        .map(line ->
            LostCommits.newBuilder()
                .setOrder(Long.parseLong(line.group(1)))
                .setCount(Long.parseLong(line.group(2)))
                .setWalDirectory(line.group(3))
                .build())
        .toList();
  }

  /**
   * Must be called before a rebuild discards the WAL after {@code fork}. It may be repeated.
   *
   * @param savedWal where the rebuild keeps that WAL
   */
  public static void recordRebuild(LocalServerSettings config, long order, Lsn fork, Path savedWal)
      throws IOException {
    Optional<CancelledCommits> known = CancelledCommits.load(config);
    long count =
        known.isEmpty()
            ? 0
            : known.get().withNewLines(CancelledCommitWatch.listLogs(config)).countAfter(fork);
    if (count == 0) {
      return;
    }
    LostCommits lost =
        LostCommits.newBuilder()
            .setOrder(order)
            .setCount(count)
            .setWalDirectory(savedWal.toString())
            .build();
    DurableFiles.write(
        AgentFile.LOST_COMMITS.pathIn(config),
        Stream.concat(Stream.of(lost), read(config).stream().filter(old -> old.getOrder() != order))
            .map(one -> one.getOrder() + " " + one.getCount() + " " + one.getWalDirectory() + "\n")
            .collect(Collectors.joining()));
    LOGGER.warn(
        "the new primary may lack up to {} commits for which clients got a success, because they had"
            + " cancelled the wait for a standby; their WAL is kept in {}",
        count,
        savedWal);
  }
}
