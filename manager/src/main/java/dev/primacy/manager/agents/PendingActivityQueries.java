package dev.primacy.manager.agents;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.QueryActivity;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * Asks agents, before a switchover, for backups and long transactions on their servers. No decision
 * depends on the answers.
 */
public final class PendingActivityQueries {

  private final QuestionsToAgents<ServerActivity> questions;

  PendingActivityQueries(QuestionsToAgents.Sender sender) {
    questions = new QuestionsToAgents<>(sender, QuestionsToAgents.TIMEOUT);
  }

  /**
   * Asks all nodes at once. The answers are in the order of {@code nodes}, and empty for a node
   * that does not answer in time.
   */
  public List<Optional<ServerActivity>> queryNodes(ClusterId cluster, List<NodeId> nodes) {
    return questions.ask(
        cluster,
        nodes,
        number ->
            ManagerMessage.newBuilder()
                .setInspect(QueryActivity.newBuilder().setQuestion(number))
                .build());
  }

  void onAnswer(AgentStreams.Key from, ActivityFound inspected) {
    questions.onAnswer(
        from,
        inspected.getQuestion(),
        inspected.hasFound() ? Optional.of(inspected.getFound()) : Optional.empty());
  }
}
