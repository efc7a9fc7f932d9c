package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.server.settings.CatalogObjects;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.DefaultClientRule;
import dev.primacy.postgres.config.EditedFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.config.InitdbOptions;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.postgres.datadir.TestedVersions.Untested;
import dev.primacy.postgres.disk.DataFiles;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.disk.SeparateWalDisk;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Creates the first primary of a new cluster. It can continue an interrupted attempt. It never
 * touches data that existed before.
 */
public record ClusterBootstrapper(LocalInstance instance, IncarnationObservations observations) {

  public EffectOutcome run(long token, Deadline deadline) throws SQLException, IOException {
    DataDirectory directory = instance.directory();
    DataMover.of(instance.config()).recover();
    EffectOutcome made =
        switch (directory.inspectContents()) {
          case DataDirectory.Contents.Nothing _ -> initialize(token, deadline);
          case DataDirectory.Contents.Foreign foreign -> EffectOutcome.failed(foreign.reason());
          case DataDirectory.Contents.Data _ ->
              directory.isBeingBootstrapped()
                  ? EffectOutcome.DONE
                  : resumeExistingCluster(token, deadline);
        };
    return made instanceof EffectOutcome.Done && directory.isBeingBootstrapped()
        ? startAndCreateCatalog(token, deadline)
        : made;
  }

  /**
   * Handles a data directory that already contains a complete cluster. It is started again if it
   * has the ordered token and never had a durability rule loaded. Under the sentinel rule no commit
   * can have been acknowledged.
   *
   * <p>The data are not marked as unfinished again. The managers may just be recording them as the
   * cluster's first, and would then find no node with data.
   */
  private EffectOutcome resumeExistingCluster(long token, Deadline deadline)
      throws SQLException, IOException {
    DataDirectory directory = instance.directory();
    if (!directory.readToken().equals(OptionalLong.of(token))) {
      return EffectOutcome.failed("the data directory already contains data");
    }
    if (instance.findPostmaster().isPresent()) {
      return EffectOutcome.doneIf(
          !instance.readState().inRecovery(), "the server runs as a standby");
    }
    if (directory.hadDurabilityRule()) {
      return EffectOutcome.failed(
          "this server was a primary before, and another node may have replaced it since, so it must start as a standby");
    }
    try {
      return startAsPrimary(deadline);
    } finally {
      directory.putStandbySignal();
    }
  }

  private EffectOutcome initialize(long token, Deadline deadline) throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    Path draft = instance.replacementPaths().bootstrapDirectory();
    Optional<String> obstacle =
        DataMountCheck.findObstacle(config)
            .or(() -> TestedVersions.checkBinaries(config.binDir()).map(Untested::describe));
    if (obstacle.isPresent()) {
      return EffectOutcome.failed(obstacle.get());
    }
    DataMover mover = DataMover.of(config);
    mover.delete(draft);
    mover.paths().createWork();
    EffectOutcome initialized =
        instance
            .lock()
            .runWithoutLock(() ->
                EffectOutcome.of(
                    new ProgramRunner(buildInitdbCommand(config, draft))
                        .withEnglishMessages()
                        .run(deadline)));
    if (initialized instanceof EffectOutcome.Failed) {
      return initialized;
    }
    DataDirectory made = new DataDirectory(draft);
    made.beginBootstrap();
    made.writeToken(token);
    DurableFiles.write(
        made.autoConfFile(),
        made.readAutoConf().with(OwnedSettings.buildDetachedSettings(config)).format());
    // The rules that initdb writes would let in every user of this host.
    DurableFiles.delete(draft.resolve("pg_hba.conf"));
    DefaultClientRule.chooseForNewCluster(config, draft);
    new HostOwnedFiles(config).writeInto(draft, EditedFiles.NONE);
    DataFiles.keepGroupAccess(config.dataDir(), made);
    mover.moveIn(draft);
    return EffectOutcome.DONE;
  }

  private static List<String> buildInitdbCommand(LocalServerSettings config, Path directory)
      throws IOException {
    List<String> command = new InitdbOptions(config).buildCommand(directory);
    command.addAll(SeparateWalDisk.buildWaldirOption(config, directory));
    return command;
  }

  /**
   * This is the only start without {@code standby.signal}. It is safe because no commit can have
   * been acknowledged here yet.
   */
  private EffectOutcome startAsPrimary(Deadline deadline) throws SQLException, IOException {
    HostOwnedFiles files = new HostOwnedFiles(instance.config());
    files.refresh();
    files.refreshPassFile();
    instance.directory().removeStandbySignal();
    return new ServerStarter(instance, observations).launch(deadline);
  }

  /** Starts the new server and creates its roles and schema. */
  private EffectOutcome startAndCreateCatalog(long token, Deadline deadline)
      throws SQLException, IOException {
    DataDirectory directory = instance.directory();
    directory.writeToken(token);
    EffectOutcome started =
        instance.findPostmaster().isEmpty() ? startAsPrimary(deadline) : EffectOutcome.DONE;
    if (started instanceof EffectOutcome.Failed) {
      return started;
    }
    createSchema(); // before any other role exists that could take its name
    createRoles();
    directory.putStandbySignal();
    directory.finishBootstrap();
    return EffectOutcome.DONE;
  }

  private void createRoles() throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    for (LocalServerSettings.Role role : config.roles()) {
      createRole(role.name(), role.attributes(), role.passwordFile());
      Optional<String> database = role.database();
      if (database.isPresent()) {
        new CatalogObjects(instance.session()).createDatabase(database.get(), role.name());
      }
    }
  }

  private void createRole(String name, String attributes, Path passwordFile)
      throws SQLException, IOException {
    CatalogObjects objects = new CatalogObjects(instance.session());
    objects.createRole(name, attributes);
    objects.setPassword(name, HostOwnedFiles.readPassword(passwordFile));
  }

  private void createSchema() throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    createRole(
        config.replication().user(), "login replication", config.replication().passwordFile());
    new CatalogObjects(instance.session())
        .createDatabase(PrimacyDatabase.NAME, config.admin().user());
    try (SuperuserSession session =
        SuperuserSession.open(config, PrimacyDatabase.NAME, config.times().effect())) {
      new CatalogObjects(session).createSchema(Optional.of(config.replication().user()));
    }
  }
}
