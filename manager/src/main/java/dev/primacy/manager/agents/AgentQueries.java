package dev.primacy.manager.agents;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.CheckConfiguration;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.wire.ConfigurationMapper;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Sends a question to several agents at once, and waits a short time. The answers are in the order
 * of the nodes, and empty for a node that does not answer in time.
 */
public final class AgentQueries {

  // Shorter than the time that an operator's command waits for one answer.
  static final Duration TIMEOUT = Duration.ofMillis(1_200);
  // The agents run PostgreSQL's binaries for these answers.
  private static final Duration PROGRAM_TIMEOUT = Duration.ofSeconds(8);
  // Shorter than the time for which a manager waits when it has forwarded a request.
  private static final Duration PLAN_TIMEOUT = Duration.ofSeconds(12);

  private record Asked(AgentStreams.Key node, long number) {}

  private final BiConsumer<AgentStreams.Key, ManagerMessage> sender;
  private final SecureRandom numbers = new SecureRandom();
  private final Map<Asked, CompletableFuture<AgentMessage>> open = new ConcurrentHashMap<>();

  AgentQueries(BiConsumer<AgentStreams.Key, ManagerMessage> sender) {
    this.sender = sender;
  }

  /** Asks whether the nodes' PostgreSQL accepts a configuration. */
  public List<Optional<ConfigurationChecked>> requestCheck(
      ClusterId cluster, List<NodeId> nodes, ClusterConfiguration proposed) {
    var check =
        CheckConfiguration.newBuilder().setConfiguration(ConfigurationMapper.write(proposed));
    return ask(
            cluster, nodes, PROGRAM_TIMEOUT, (m, number) -> m.setCheck(check.setQuestion(number)))
        .<Optional<ConfigurationChecked>>map(
            answer -> answer.hasChecked() ? Optional.of(answer.getChecked()) : Optional.empty())
        .toList();
  }

  /** Lets the agents read their hosts' files again, and reload PostgreSQL. */
  public List<Optional<NodeReload>> requestReload(ClusterId cluster, List<NodeId> nodes) {
    return ask(
            cluster,
            nodes,
            PROGRAM_TIMEOUT,
            (m, number) -> m.getReloadBuilder().setQuestion(number))
        .<Optional<NodeReload>>map(answer ->
            answer.hasReloaded() ? Optional.of(answer.getReloaded().getResult()) : Optional.empty())
        .toList();
  }

  /** Asks what an adoption would change on the node. */
  public Optional<NodeAdoptionPlan> requestAdoptionPlan(
      ClusterId cluster, NodeId node, PlanAdoption question) {
    var plan = question.toBuilder();
    return ask(
            cluster,
            List.of(node),
            PLAN_TIMEOUT,
            (m, number) -> m.setPlan(plan.setQuestion(number)))
        .filter(AgentMessage::hasPlanned)
        .map(answer -> answer.getPlanned().getPlan())
        .findFirst();
  }

  /** Asks for backups, long transactions and other activity on the nodes' servers. */
  public List<ActivityFound> queryActivity(ClusterId cluster, List<NodeId> nodes) {
    return ask(cluster, nodes, TIMEOUT, (m, number) -> m.getInspectBuilder().setQuestion(number))
        .map(AgentMessage::getInspected)
        .toList();
  }

  /** Asks for the agents' copies of the cluster's record. */
  public List<Optional<RecordCopy>> fetchRecordCopies(ClusterId cluster, List<NodeId> nodes) {
    return ask(cluster, nodes, TIMEOUT, (m, number) -> m.getTellRecordBuilder().setQuestion(number))
        .map(answer -> Optional.of(answer).filter(AgentMessage::hasRecord))
        .map(answer -> answer.map(kept -> new RecordCopy(kept.getRecord().getRecord())))
        .toList();
  }

  /**
   * Returns an empty message for each node that does not answer.
   *
   * @param question writes the question with the given number, which the agent repeats
   */
  private Stream<AgentMessage> ask(
      ClusterId cluster,
      List<NodeId> nodes,
      Duration timeout,
      BiConsumer<ManagerMessage.Builder, Long> question) {
    long deadline = System.nanoTime() + timeout.toNanos();
    Map<Asked, CompletableFuture<AgentMessage>> answers = new LinkedHashMap<>();
    for (NodeId node : nodes) {
      Asked asked = new Asked(new AgentStreams.Key(cluster, node), numbers.nextLong());
      answers.put(asked, new CompletableFuture<>());
    }
    open.putAll(answers);
    try {
      for (Asked asked : answers.keySet()) {
        ManagerMessage.Builder message = ManagerMessage.newBuilder();
        question.accept(message, asked.number());
        sender.accept(asked.node(), message.build());
      }
      List<AgentMessage> found = answers.values().stream().map(a -> await(a, deadline)).toList();
      return found.stream();
    } finally {
      answers.keySet().forEach(open::remove);
    }
  }

  private static AgentMessage await(CompletableFuture<AgentMessage> answer, long deadline) {
    try {
      return answer.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return AgentMessage.getDefaultInstance();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return AgentMessage.getDefaultInstance();
    }
  }

  /** Takes an answer. It is ignored unless it comes from the node that was asked. */
  void onAnswer(AgentStreams.Key from, long number, AgentMessage answer) {
    CompletableFuture<AgentMessage> waiting = open.get(new Asked(from, number));
    if (waiting != null) {
      waiting.complete(answer);
    }
  }
}
