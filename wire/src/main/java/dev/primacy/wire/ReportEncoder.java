package dev.primacy.wire;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.ServerDetails;

/**
 * Leaves out of an agent's reports what the manager already has. Each stream needs its own encoder,
 * and a {@link ReportDecoder} at its other end. Not thread-safe.
 */
public final class ReportEncoder {

  /** A manager ends a stream that brings a larger message. */
  public static final int MAX_MESSAGE_BYTES = 256 << 10;

  private AgentReport sentStablePart = AgentReport.getDefaultInstance();
  private ServerDetails sentDetails = ServerDetails.getDefaultInstance();

  /**
   * The result must be sent, because the next one builds on it. Drop a report only before this
   * call.
   */
  public AgentMessage encode(AgentReport report) {
    AgentReport stablePart =
        report.toBuilder()
            .setFacts(report.getFacts().toBuilder().clearServer())
            .clearAskedNanos()
            .clearDetails()
            .build();
    ServerDetails details = report.getDetails().toBuilder().clearStandbyLags().build();
    AgentMessage.Builder message = AgentMessage.newBuilder();
    if (stablePart.equals(sentStablePart)) {
      message
          .getUpdateBuilder()
          .setServer(report.getFacts().getServer())
          .setAskedNanos(report.getAskedNanos())
          .putAllStandbyLags(report.getDetails().getStandbyLagsMap());
      if (!details.equals(sentDetails)) {
        message.getUpdateBuilder().setDetails(details);
      }
    } else {
      message.setReport(report);
    }
    sentStablePart = stablePart;
    sentDetails = details;
    return message.build();
  }
}
