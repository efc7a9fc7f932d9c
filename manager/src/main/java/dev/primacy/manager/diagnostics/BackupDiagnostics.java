package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_NOT_VERIFIED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.BACKUP_VERIFICATION;

import dev.primacy.api.v1.BackupStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Verification;
import dev.primacy.core.units.Amounts;
import java.util.List;

/** Says whether a restore would work, by the last backup and the last verifications. */
public final class BackupDiagnostics {

  private BackupDiagnostics() {}

  static void addTo(List<Diagnostic> found, ClusterStatus cluster) {
    BackupStatus backup = cluster.getBackup();
    if (backup.hasBackupAgeMillis()) {
      found.add(
          DiagnosticCode.LAST_BACKUP.create(
              "the last backup ended %s ago"
                  .formatted(Amounts.formatMillis(backup.getBackupAgeMillis())),
              ""));
    }
    String verify = "run: primacy backup verify " + cluster.getName();
    String success =
        backup.hasLastSuccess()
            ? Amounts.formatMillis(backup.getSuccessAgeMillis()) + " ago"
            : "never";
    if (backup.getFailed()) {
      Verification run = backup.getLastFailure();
      found.add(
          BACKUP_NOT_VERIFIED.create(
              "a restore may not work, because the last verification failed on %s (last success: %s): %s"
                  .formatted(run.getNode(), success, run.getMessage()),
              "then " + verify));
    } else if (backup.getOverdue()) {
      found.add(
          BACKUP_NOT_VERIFIED.create(
              "no backup was verified within backup.max_verify_age (last success: %s), so a restore may not work"
                  .formatted(success),
              verify));
    } else if (backup.hasLastSuccess()) {
      found.add(
          BACKUP_VERIFICATION.create(
              "a backup was verified %s: %s"
                  .formatted(success, describeTimes(backup.getLastSuccess())),
              ""));
    } else if (cluster.hasBackup() && !backup.hasRunning()) {
      found.add(
          DiagnosticCode.toWarning(
              BACKUP_NOT_VERIFIED.create("no backup was verified yet", verify)));
    }
    if (backup.hasRunning()) {
      Verification run = backup.getRunning();
      found.add(
          BACKUP_VERIFICATION.create(
              run.getNode() + " is verifying a backup: " + run.getMessage(), ""));
    }
  }

  public static String describeTimes(Verification run) {
    return "%s restored in %s, WAL replayed in %s"
        .formatted(
            Amounts.formatBytes(run.getRestoredBytes()),
            Amounts.formatMillis(run.getRestoreMillis()),
            Amounts.formatMillis(run.getReplayMillis()));
  }
}
