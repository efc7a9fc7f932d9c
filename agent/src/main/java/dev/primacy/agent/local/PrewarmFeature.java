package dev.primacy.agent.local;

import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.api.v1.ManagerMessage;

/** Lets a standby prewarm its cache at once when a manager requests that for a switchover. */
public record PrewarmFeature(LocalPostgres server, Runnable observeSoon) implements AgentFeature {

  @Override
  public void onRequest(ManagerMessage request) {
    if (request.hasPrewarm()) {
      server.requestPrewarm(request.getPrewarm());
      observeSoon.run();
    }
  }
}
