package dev.primacy.manager.agents;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.CheckConfiguration;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.api.v1.ReloadHost;
import dev.primacy.core.cluster.ClusterConfiguration;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.wire.ConfigurationMapper;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Asks agents to check a configuration, to plan an adoption, or to reload. The answers are in the
 * order of the nodes, and empty for a node that does not answer in time.
 */
public final class ConfigurationQuestions {

  // The agents run PostgreSQL's programs for these answers.
  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  // Shorter than the time for which a manager waits when it has forwarded a request.
  private static final Duration PLAN_TIMEOUT = Duration.ofSeconds(12);

  private final QuestionsToAgents<ConfigurationChecked> checks;
  private final QuestionsToAgents<NodeReload> reloads;
  private final QuestionsToAgents<NodeAdoptionPlan> plans;

  ConfigurationQuestions(QuestionsToAgents.Sender sender) {
    checks = new QuestionsToAgents<>(sender, TIMEOUT);
    reloads = new QuestionsToAgents<>(sender, TIMEOUT);
    plans = new QuestionsToAgents<>(sender, PLAN_TIMEOUT);
  }

  public List<Optional<ConfigurationChecked>> requestCheck(
      ClusterId cluster, List<NodeId> nodes, ClusterConfiguration proposed) {
    return checks.ask(
        cluster,
        nodes,
        number ->
            ManagerMessage.newBuilder()
                .setCheck(
                    CheckConfiguration.newBuilder()
                        .setQuestion(number)
                        .setConfiguration(ConfigurationMapper.write(proposed)))
                .build());
  }

  public List<Optional<NodeReload>> requestReload(ClusterId cluster, List<NodeId> nodes) {
    return reloads.ask(
        cluster,
        nodes,
        number ->
            ManagerMessage.newBuilder()
                .setReload(ReloadHost.newBuilder().setQuestion(number))
                .build());
  }

  public Optional<NodeAdoptionPlan> requestAdoptionPlan(
      ClusterId cluster, NodeId node, PlanAdoption question) {
    return plans
        .ask(
            cluster,
            List.of(node),
            number ->
                ManagerMessage.newBuilder()
                    .setPlan(question.toBuilder().setQuestion(number))
                    .build())
        .getFirst();
  }

  void onAnswer(AgentStreams.Key from, AgentMessage answer) {
    if (answer.hasChecked()) {
      checks.onAnswer(from, answer.getChecked().getQuestion(), Optional.of(answer.getChecked()));
    } else if (answer.hasPlanned()) {
      plans.onAnswer(
          from, answer.getPlanned().getQuestion(), Optional.of(answer.getPlanned().getPlan()));
    } else {
      reloads.onAnswer(
          from, answer.getReloaded().getQuestion(), Optional.of(answer.getReloaded().getResult()));
    }
  }
}
