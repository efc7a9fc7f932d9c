package dev.primacy.agent.replication.copy;

import dev.primacy.core.id.Address;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.EditedFiles;
import dev.primacy.postgres.config.HostFileBackup;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.InheritedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DurabilityFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.disk.DataFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Optional;

/**
 * A data directory that was copied from another node, completely or in part. It still has the other
 * node's settings and durability rule, so a start would make it a second primary.
 */
public record CopiedDataDirectory(DataDirectory directory) {

  /**
   * Turns the copy into data of this host: detached, and with the sentinel as durability rule. The
   * token is written last.
   */
  public void adopt(LocalServerSettings config, Optional<Address> source, long token)
      throws SQLException, IOException {
    // The copying programs do not sync, because they would do it file by file.
    directory.sync();
    directory.putStandbySignal();
    EditedFiles edited = new HostFileBackup(config).restoreInto(directory.path());
    if (config.source().isConfigured()) {
      adaptToThisSite(config, source, edited);
    }
    new DurabilityFile(directory).write(OwnedSettings.buildDetachedSettings(config));
    DurableFiles.write(
        directory.autoConfFile(),
        InheritedFiles.chooseAlterSystemSettings(directory, edited)
            .with(OwnedSettings.buildDetachedSettings(config))
            .format());
    new StandbyMarkerFile(directory).write();
    new HostOwnedFiles(config).writeInto(directory.path(), edited);
    if (source.isPresent()) {
      new CopySource(config, source.get()).fetchHistory(directory.historyFiles());
    }
    DataFiles.keepGroupAccess(config.dataDir(), directory);
    directory.writeToken(token);
  }

  private void adaptToThisSite(
      LocalServerSettings config, Optional<Address> source, EditedFiles edited) throws IOException {
    directory.historyFiles().setOfOtherSite(true);
    // The copied backlog file may be as old as the backup, or name a token that this site also
    // uses.
    if (config.source().hosts().isEmpty() || source.filter(config::isOfSource).isPresent()) {
      DurableFiles.delete(AgentFile.BACKLOG.pathIn(directory.path()));
    }
    if (directory.readToken().isEmpty() && edited.configFile().isEmpty()) {
      new InheritedFiles(config).rewriteForeignSettings(directory.path());
    }
  }
}
