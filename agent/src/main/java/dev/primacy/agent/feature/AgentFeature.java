package dev.primacy.agent.feature;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.report.AgentReport;

/**
 * An optional part of the agent, such as the verification of backups. A failover does not need it.
 * The agent calls its features in the order of {@code Agent.createFeatures}, and each overrides
 * only the methods that it needs.
 *
 * <p>The control loop and the links to the managers call these methods from their own threads. So a
 * feature does its slow work in a background task. Periodic work on the PostgreSQL server is no
 * feature: {@code ManagedServer} lists it.
 */
public interface AgentFeature extends AutoCloseable {

  /** Called once, after the control loop has started. */
  default void start() {}

  /** Adds findings and figures to the details that are sent with this report. */
  default void addDetails(AgentReport report, ServerDetails.Builder details) {}

  /** Called with each report, after the links to the managers have taken it. */
  default void onReport(AgentReport report) {}

  /** Called when a manager confirms that it receives the agent's reports. */
  default void onConfirmation(ReportsReceived confirmation) {}

  /** Called with each message of a manager. A feature looks only for its own requests. */
  default void onRequest(ManagerMessage request) {}

  /** Called when the host's configuration file has been read again. */
  default void reconfigure(AgentSettings changed) {}

  /** Called after the agent has stopped PostgreSQL, because the host shuts down. */
  default void onHostShutdown() {}

  @Override
  default void close() {}
}
