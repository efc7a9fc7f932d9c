package dev.primacy.monitor;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Recognizes a major upgrade on this host, so that nobody is advised to start a stopped server. */
final class MajorUpgradeDetector {

  private MajorUpgradeDetector() {}

  static Optional<ServerFinding> find(LocalServerSettings config) throws IOException {
    // The playbook major_upgrade keeps this file from its first step to its last.
    Path progress = config.stateDir().resolveSibling("major-upgrade/progress.json");
    if (Files.exists(progress)) {
      return buildFinding(
          "start nothing; if the playbook major_upgrade no longer runs, run it again");
    }
    if (config.directory().isDisabledByUpgrade() || runsPgUpgrade(config.dataDir())) {
      return buildFinding(
          "complete it or go back, as in /usr/share/primacy/docs/guides/major-upgrade.md");
    }
    return Optional.empty();
  }

  static boolean isStartedByPgUpgrade(Postmaster server) {
    return RunningProcesses.readTitle(server.pid()).contains(" -b ");
  }

  private static boolean runsPgUpgrade(Path data) throws IOException {
    return Files.isDirectory(data)
        && Postmaster.of(data)
            .filter(Postmaster::isAlive)
            .filter(MajorUpgradeDetector::isStartedByPgUpgrade)
            .isPresent();
  }

  private static Optional<ServerFinding> buildFinding(String remedy) {
    return Optional.of(
        Findings.problem(
            ServerFindingKind.SERVER_FINDING_KIND_MAJOR_UPGRADE,
            "",
            "a major upgrade is under way, and a start of the wrong server would damage the data",
            remedy));
  }
}
