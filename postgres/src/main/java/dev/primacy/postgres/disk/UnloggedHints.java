package dev.primacy.postgres.disk;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ServerState;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Remembers up to which WAL position this node's server ran with neither checksums nor {@code
 * wal_log_hints}. Such a server marks rows as committed without writing WAL. {@code pg_rewind}
 * would leave those marks, also of transactions that the new primary never committed.
 *
 * <p>The control file does not tell: it has only the last value, and on a standby the primary's.
 */
public record UnloggedHints(LocalServerSettings config) {

  private static final String UNTIL_NOW = "until now";

  private Path file() {
    return AgentFile.UNLOGGED_HINTS.pathIn(config);
  }

  /** Notes how the running server was started. Returns false if that must be tried again. */
  public boolean record(ServerState state) {
    try {
      if (!state.settings().logsHints()) {
        DurableFiles.writeIfChanged(file(), UNTIL_NOW);
      } else if (areStillUnlogged()) {
        if (state.inRecovery() && !state.isStreaming() && state.parkedAt().isEmpty()) {
          // Try again later: an earlier start may have replayed further than this start has so far.
          return false;
        }
        DurableFiles.write(
            file(), (state.inRecovery() ? state.replayed() : state.flushed()).toString());
      }
      return true;
    } catch (IOException e) {
      return false; // a full disk of the agent must not make the server look broken
    }
  }

  public boolean areStillUnlogged() throws IOException {
    return DurableFiles.read(file())
        .filter(text -> !text.matches("[0-9A-F]{1,8}/[0-9A-F]{1,8}"))
        .isPresent();
  }

  public boolean mayFollow(Lsn fork) throws IOException {
    return areStillUnlogged()
        || DurableFiles.read(file()).filter(end -> Lsn.parse(end).isAfter(fork)).isPresent();
  }
}
