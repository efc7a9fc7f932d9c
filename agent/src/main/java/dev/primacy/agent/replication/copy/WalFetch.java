package dev.primacy.agent.replication.copy;

import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.SessionOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Fetches a range of the source's WAL into copied data, with {@code pg_receivewal}. */
public record WalFetch(LocalServerSettings config, Address source) {

  private static final String PARTIAL = ".partial";

  /**
   * Fetches the WAL into {@code copy}. The files are durable afterwards.
   *
   * @param first the first segment file to fetch; an existing one is replaced
   * @param until the end; must be before the source's flush position. If it is the start of a
   *     segment, only complete segments arrive, so a server may replay and stream meanwhile.
   */
  public EffectOutcome fetchInto(
      DataDirectory copy, String first, Lsn until, long segmentBytes, Deadline deadline)
      throws IOException {
    Path draft = AgentFile.CLONE_WAL.pathIn(copy.path());
    DurableFiles.deleteTree(draft);
    Files.createDirectory(draft);
    // pg_receivewal has no option for the start. It continues with the newest file that it finds.
    Files.createFile(draft.resolve(first + PARTIAL));
    EffectOutcome received =
        EffectOutcome.of(
            new ProgramRunner(buildCommand(draft, until))
                .endingWithThisProcess()
                .withEnvironment(SessionOptions.buildEnvironment(config, source))
                .withEnglishOutput()
                .run(deadline));
    if (received instanceof EffectOutcome.Done) {
      // In this order, a crash or a server that replays never finds a later file before an earlier
      // one.
      for (String name : DurableFiles.listNames(draft).stream().sorted().toList()) {
        if (!name.endsWith(PARTIAL) || until.value() % segmentBytes != 0) {
          DurableFiles.moveWithoutSync(
              draft.resolve(name), copy.walDirectory().resolve(name.replace(PARTIAL, "")));
        }
      }
      DurableFiles.syncDirectory(copy.walDirectory());
    }
    DurableFiles.deleteTree(draft);
    return received;
  }

  private List<String> buildCommand(Path draft, Lsn until) {
    return List.of(
        config.binaryPath("pg_receivewal").toString(),
        "--directory=" + draft,
        "--endpos=" + until,
        "--no-loop",
        "--dbname=" + CopySource.formatTcpLimits(),
        "--host=" + source.host(),
        "--port=" + source.port(),
        "--username=" + config.replication().user(),
        "--no-password");
  }
}
