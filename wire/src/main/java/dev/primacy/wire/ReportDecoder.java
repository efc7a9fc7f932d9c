package dev.primacy.wire;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.ReportUpdate;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.report.AgentReport;
import java.util.Optional;

/**
 * Restores the reports of one stream from the messages of a {@link ReportEncoder}. Not thread-safe.
 */
public final class ReportDecoder {
  private dev.primacy.api.v1.AgentReport lastComplete =
      dev.primacy.api.v1.AgentReport.getDefaultInstance();
  private Optional<AgentReport> last = Optional.empty();
  private ServerDetails details = ServerDetails.getDefaultInstance();

  /** Takes a report or an update. Returns empty if it has a value that this build does not know. */
  public Optional<AgentReport> decode(AgentMessage message) {
    if (message.hasReport()) {
      lastComplete = message.getReport();
      details = lastComplete.getDetails();
      last = ReportMapper.read(lastComplete);
    } else {
      ReportUpdate update = message.getUpdate();
      updateDetails(update);
      last = last.isPresent() ? ReportMapper.readUpdate(last.get(), update) : readAgain(update);
    }
    return last;
  }

  /** Returns the details of the last report. */
  public ServerDetails details() {
    return details;
  }

  private void updateDetails(ReportUpdate update) {
    if (update.hasDetails()) {
      details = update.getDetails();
    }
    if (!details.getStandbyLagsMap().equals(update.getStandbyLagsMap())) {
      details =
          details.toBuilder()
              .clearStandbyLags()
              .putAllStandbyLags(update.getStandbyLagsMap())
              .build();
    }
  }

  /**
   * Decodes the last complete report again with the update applied. The update may replace the
   * value that made that report unreadable.
   */
  private Optional<AgentReport> readAgain(ReportUpdate update) {
    return ReportMapper.read(
        lastComplete.toBuilder()
            .setFacts(lastComplete.getFacts().toBuilder().setServer(update.getServer()))
            .setAskedNanos(update.getAskedNanos())
            .build());
  }
}
