package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.AgentReport;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Passes the managers' requests to the {@link BackupVerifier}, and reports its results. A
 * verification commits on the primary, so it runs only while the gate allows test commits.
 */
public final class VerificationFeature implements AgentFeature {

  private final BackupVerifier verifier;
  private final ChangeGate gate;
  private final Runnable reportSoon;

  /**
   * @param postgres returns the server's present settings, which include the cluster's
   * @param primary returns the replication address of the confirmed primary
   */
  public VerificationFeature(
      AgentSettings settings,
      Supplier<LocalServerSettings> postgres,
      Supplier<Optional<Address>> primary,
      ChangeGate gate,
      Runnable reportSoon)
      throws IOException {
    this.gate = gate;
    this.reportSoon = reportSoon;
    Path scratch = ScratchCopy.findParent(settings);
    verifier =
        new BackupVerifier(
            new BackupVerifier.Host(
                postgres,
                BackupVerifier.resolveCopyDirectory(scratch, settings.cluster(), settings.node()),
                primary,
                path -> path.toFile().getUsableSpace()));
  }

  @Override
  public void addDetails(AgentReport report, ServerDetails.Builder details) {
    details.setVerifications(verifier.known());
  }

  @Override
  public void onReport(AgentReport report) {
    if (!gate.allows(ChangeKind.TEST_COMMITS)) {
      verifier.cancel(verifier.known().getOwn().getId());
    }
  }

  @Override
  public void onConfirmation(ReportsReceived confirmation) {
    verifier.mergeResults(confirmation.getVerifications());
  }

  @Override
  public void onRequest(ManagerMessage request) {
    if (request.hasVerify()) {
      gate.runUnchecked(ChangeKind.TEST_COMMITS, () -> verifier.start(request.getVerify()));
      reportSoon.run();
    }
    if (request.hasCancelVerification()) {
      verifier.cancel(request.getCancelVerification());
    }
  }

  @Override
  public void close() {
    verifier.close();
  }
}
