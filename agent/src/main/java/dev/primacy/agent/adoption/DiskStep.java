package dev.primacy.agent.adoption;

import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.datadir.Tablespaces;
import dev.primacy.postgres.disk.DataFiles;
import dev.primacy.postgres.disk.DataMountCheck;
import dev.primacy.postgres.disk.LostAndFound;
import dev.primacy.postgres.disk.SeparateWalDisk;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Says what this host's disks mean for a later rewind or clone. */
final class DiskStep {

  private static final Duration COUNT_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_NAMES = 10;

  private DiskStep() {}

  static void addToPlan(LocalServerSettings config, AdoptionPlan plan) throws IOException {
    DataDirectory data = config.directory();
    DataDirectory.Contents contents = data.inspectContents();
    if (contents instanceof DataDirectory.Contents.Foreign) {
      return;
    }
    DataMountCheck.findObstacle(config)
        .ifPresent(why -> plan.addNote("the node cannot be rewound or cloned yet: " + why));
    for (Path found : LostAndFound.listUnreadable(data)) {
      plan.addChange(
          "give %s to PostgreSQL's user if it is empty, because pg_basebackup and pg_rewind must read it"
              .formatted(found),
          () -> LostAndFound.makeReadable(data));
    }
    if (contents instanceof DataDirectory.Contents.Data) {
      LostAndFound.listOtherUnreadable(data)
          .forEach(file -> plan.addNote(Findings.describe(LostAndFound.createFinding(file))));
      addNotesOnPaths(config, plan);
      addNoteOnFreeSpace(config, plan);
    }
  }

  private static void addNotesOnPaths(LocalServerSettings config, AdoptionPlan plan)
      throws IOException {
    SeparateWalDisk.chooseWalLocation(config)
        .ifPresent(wal -> plan.addNote("after a clone, the WAL is in " + wal));
    ReplacementPaths paths = ReplacementPaths.of(config);
    if (paths.spareDirectory().equals(paths.workDirectory())) {
      plan.addNote(
          "a rewind or clone saves diverged WAL inside the data directory, in %s; backups leave it out"
              .formatted(paths.workDirectory()));
    }
    List<String> names =
        DataFiles.listHostFiles(config.dataDir()).stream()
            .map(file -> String.valueOf(file.getFileName()))
            .filter(name -> !name.matches("pg_stat_tmp|pg_(ident|hosts).conf"))
            .toList();
    if (!names.isEmpty()) {
      plan.addNote(
          "a rewind or clone leaves the host's own files in the data directory as they are: "
              + String.join(", ", names.stream().limit(MAX_NAMES).toList())
              + (names.size() > MAX_NAMES ? " and more" : ""));
    }
  }

  private static void addNoteOnFreeSpace(LocalServerSettings config, AdoptionPlan plan)
      throws IOException {
    List<Path> parts = new ArrayList<>(List.of(config.dataDir().resolve("base")));
    Tablespaces tablespaces = new Tablespaces(config.directory());
    for (Path place : tablespaces.readLinks().values()) {
      parts.addAll(tablespaces.listOwnEntries(place));
    }
    Deadline deadline = Deadline.after(COUNT_TIMEOUT);
    Map<FileStore, Long> needed = new HashMap<>();
    for (Path part : parts) {
      if (Files.exists(part)
          && CopySpace.lacksSpace(
              part,
              needed.merge(
                  Files.getFileStore(part), CopySpace.measureSize(part, deadline), Long::sum))) {
        plan.addNote(
            "the disk of %s has no room for a second copy; a rewind needs none, but a clone waits until you let the clone delete the old data first, with: touch %s"
                .formatted(part.getParent(), config.deleteOldDataSignalFile()));
        return;
      }
    }
  }
}
