package dev.primacy.agent.rebuild;

import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.DataMover;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files that an abandoned clone or rewind has left. They can be as large as the database. */
record CloneLeftovers(LocalInstance instance) implements Resource<Boolean, RepairPlan.Repair> {
  private static final Logger LOGGER = LoggerFactory.getLogger(CloneLeftovers.class);

  @Override
  public Boolean read(Turn turn) throws IOException {
    return exist();
  }

  @Override
  public void apply(RepairPlan.Repair repair) throws IOException {
    delete();
    LOGGER.info("the files that an unfinished clone or rewind had left were deleted");
  }

  boolean exist() throws IOException {
    ReplacementPaths paths = instance.replacementPaths();
    return Files.exists(paths.cloneDirectory())
        || Files.exists(paths.oldDataDirectory())
        || Files.exists(AgentFile.CLONE_TABLESPACES.pathIn(instance.config()))
        || !paths.listRewindDirectories().isEmpty();
  }

  /** Deletes an unfinished copy. Replaced data stay while the node has no others. */
  void delete() throws IOException {
    FinishedCopy.forget(instance);
    DataMover mover = DataMover.of(instance.config());
    if (instance.directory().inspectContents() instanceof DataDirectory.Contents.Data) {
      mover.deleteReplaced();
    }
    mover.delete(instance.replacementPaths().cloneDirectory());
    Path note = AgentFile.CLONE_TABLESPACES.pathIn(instance.config());
    // A line that is cut short would name the tablespace itself, or a directory above it.
    for (Path left :
        DurableFiles.read(note)
            .orElse("")
            .lines()
            .flatMap(line -> ConfigurationFiles.resolve(note, line))
            .filter(Tablespaces::isCopy)
            .toList()) {
      DurableFiles.deleteTree(left);
    }
    DurableFiles.delete(note);
  }
}
