package dev.primacy.replication;

import dev.primacy.core.cluster.Address;
import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.node.LocalFacts.Copying;
import dev.primacy.postgres.ControlData;
import dev.primacy.postgres.DataDirectory;
import dev.primacy.postgres.Deadline;
import dev.primacy.postgres.DurableFiles;
import dev.primacy.postgres.EffectOutcome;
import dev.primacy.postgres.HistoryFiles.Fork;
import dev.primacy.postgres.HostFileBackup;
import dev.primacy.postgres.HostOwnedFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.Program;
import dev.primacy.postgres.SessionOptions;
import dev.primacy.postgres.Tablespaces;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewinds a data directory to the point where its history diverged from another node's, with {@code
 * pg_rewind}. It copies only what differs, instead of all files.
 *
 * <p>Nothing is changed before a dry run has shown that a rewind is possible and useful. Then the
 * directory is moved aside until it is complete again. If the rewind is interrupted, the damaged
 * directory is never started or rewound again, and a clone replaces it.
 */
final class Rewinding {

  private static final Pattern PARTING =
      Pattern.compile(".*servers diverged at WAL location ([0-9A-F/]+) on timeline (\\d+).*");

  // pg_rewind prints this line when its analysis is complete. A dry run would then still fetch all
  // data and discard them, so it is ended here.
  private static final Pattern NEED =
      Pattern.compile(".*need to copy (\\d+) MB \\(total source directory size is (\\d+) MB\\).*");
  private static final long LITTLE_MEGABYTES = 256;

  private final LocalInstance instance;
  private final LocalServerSettings config;
  private final Address source;
  private final long token;
  private final Consumer<Copying> progress;

  Rewinding(LocalInstance instance, Address source, long token, Consumer<Copying> progress) {
    this.instance = instance;
    this.config = instance.config();
    this.source = source;
    this.token = token;
    this.progress = progress;
  }

  private DataDirectory draft() throws IOException {
    return new DataDirectory(instance.beside().rewind(token));
  }

  /** Checks whether this data directory can be rewound at all, before any time is spent on it. */
  EffectOutcome check(Deadline deadline) throws IOException {
    if (!(config.directory().contents() instanceof DataDirectory.Contents.Data)
        || config.directory().isBeingBootstrapped()) {
      return EffectOutcome.failed("the data directory contains no data");
    }
    Optional<String> obstacle = instance.beside().obstacle();
    if (obstacle.isPresent()) {
      return EffectOutcome.failed(obstacle.get());
    }
    return EffectOutcome.doneIf(
        ControlData.of(config, config.directory(), deadline).isRewindable(),
        "pg_rewind needs data checksums or wal_log_hints = on");
  }

  /**
   * Checks with a dry run whether a rewind is possible, and saves the WAL that would be lost. The
   * server must be stopped.
   */
  EffectOutcome prepare(Deadline deadline) throws SQLException, IOException {
    HostOwnedFiles files = new HostOwnedFiles(config);
    files.refresh();
    files.refreshPassFile();
    List<String> lines = new ArrayList<>();
    CopySource from = new CopySource(config, source);
    Tablespaces own = new Tablespaces(config.directory());
    if (!from.tablespaces().keySet().equals(own.links().keySet())) {
      // pg_rewind would link a new one to the directory that it has on the source.
      return EffectOutcome.failed("the tablespaces of " + source + " are not the same as here");
    }
    Optional<Path> foreign = own.foreign();
    if (foreign.isEmpty()) {
      foreign = from.foreignFile();
    }
    if (foreign.isPresent()) {
      return EffectOutcome.failed(
          foreign.get()
              + " is in a tablespace's directory, but does not belong to the tablespace: pg_rewind"
              + " would delete it on one node, or copy it to the other");
    }
    return from.checkpoint(deadline)
        .then(() ->
            program(config.directory(), List.of("--dry-run", "--progress"), lines::add)
                .runUntil(line -> NEED.matcher(line).matches(), deadline))
        .then(() -> keepWhatWillBeGone(lines, deadline));
  }

  private EffectOutcome keepWhatWillBeGone(List<String> said, Deadline deadline)
      throws IOException, SQLException {
    Optional<Fork> parting = said.stream().flatMap(l -> parting(l).stream()).findFirst();
    Matcher need = NEED.matcher(said.isEmpty() ? "" : said.getLast());
    if (parting.isEmpty() || !need.matches()) {
      return EffectOutcome.failed("pg_rewind found nothing to rewind: " + said);
    }
    OptionalInt twin =
        new HistoryFetch(config, source)
            .twin(config.directory().history(), parting.get().timeline());
    if (twin.isPresent()) {
      return EffectOutcome.failed(
          "%s has another timeline %d than this node, and pg_rewind cannot tell them apart"
              .formatted(source, twin.getAsInt()));
    }
    if (!isWorthIt(Long.parseLong(need.group(1)), Long.parseLong(need.group(2)))) {
      return EffectOutcome.failed(
          "a clone copies less: pg_rewind would copy %s of %s MB"
              .formatted(need.group(1), need.group(2)));
    }
    return new WalQuarantine(config, token)
        .keep(config.directory(), parting.get(), WalQuarantine.Way.COPY, deadline);
  }

  /**
   * Returns whether a rewind copies less than it keeps. Small rewinds are always worth it. A rewind
   * also copies all WAL that the source keeps, which for a small database is most of the data.
   */
  static boolean isWorthIt(long needed, long total) {
    return needed <= LITTLE_MEGABYTES || needed < total - needed;
  }

  static Optional<Fork> parting(String line) {
    Matcher words = PARTING.matcher(line);
    return words.matches()
        ? Optional.of(new Fork(Integer.parseInt(words.group(2)), Lsn.parse(words.group(1))))
        : Optional.empty();
  }

  /** Moves the data directory aside. The data are unusable from here until {@link #putBack}. */
  EffectOutcome moveAside(Deadline deadline) throws IOException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the rewind was cancelled before it began");
    }
    if (!instance.hasEnded()) {
      return EffectOutcome.failed("another program has started the server" + instance.survivors());
    }
    new HostFileBackup(config).save();
    DurableFiles.move(instance.beside().dataDir(), draft().path());
    new HostFileBackup(config).removeFrom(draft().path());
    return EffectOutcome.DONE;
  }

  /** Rewinds the directory that was moved aside, and makes it this host's own again. */
  EffectOutcome run(Deadline deadline) throws SQLException, IOException {
    CopySource from = new CopySource(config, source);
    String segment = from.segment();
    Program rewind =
        program(
            draft(),
            List.of("--progress", "--no-sync"),
            line -> CopyProgress.parse(line).ifPresent(progress));
    return rewind
        .run(deadline)
        .then(() -> {
          from.writeOn();
          Lsn until = ControlData.of(config, draft(), deadline).consistentFrom();
          return new WalFetch(config, source).into(draft(), segment, until, deadline);
        })
        .then(() -> {
          new CopiedDataDirectory(draft()).settle(config, source, token);
          return EffectOutcome.DONE;
        });
  }

  EffectOutcome putBack() throws IOException {
    DurableFiles.move(draft().path(), instance.beside().dataDir());
    new HostFileBackup(config).delete();
    instance.beside().deleteRewinds();
    return EffectOutcome.DONE;
  }

  private Program program(DataDirectory target, List<String> options, Consumer<String> onLine)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(config.program("pg_rewind").toString());
    command.add("--target-pgdata=" + target.path());
    command.add("--source-server=" + new CopySource(config, source).conninfo());
    // Otherwise pg_rewind would start a server itself, perhaps with the wrong configuration file.
    command.add("--no-ensure-shutdown");
    command.addAll(options);
    return Program.inEnglish(command, SessionOptions.environment(config), onLine);
  }
}
