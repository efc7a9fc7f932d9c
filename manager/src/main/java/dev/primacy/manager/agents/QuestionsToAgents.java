package dev.primacy.manager.agents;

import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;

/**
 * Sends questions to agents, and waits a short time for the answers.
 *
 * @param <A> the type of an answer
 */
final class QuestionsToAgents<A> {

  // Shorter than the time that an operator's command waits for one answer.
  static final Duration TIMEOUT = Duration.ofMillis(1_200);

  /** Sends a message to the agent of a node, if it has a stream here. */
  interface Sender {
    void send(AgentStreams.Key node, ManagerMessage message);
  }

  private record PendingQuestion<A>(AgentStreams.Key node, CompletableFuture<Optional<A>> answer) {}

  private final Sender sender;
  private final Duration timeout;
  private final SecureRandom numbers = new SecureRandom();
  private final ConcurrentMap<Long, PendingQuestion<A>> open = new ConcurrentHashMap<>();

  QuestionsToAgents(Sender sender, Duration timeout) {
    this.sender = sender;
    this.timeout = timeout;
  }

  /**
   * Asks all nodes at once. The answers are in the order of {@code nodes}, and empty for a node
   * that does not answer in time.
   *
   * @param question creates the question with the given number; the agent repeats that number in
   *     its answer
   */
  List<Optional<A>> ask(
      ClusterId cluster, List<NodeId> nodes, LongFunction<ManagerMessage> question) {
    long deadline = System.nanoTime() + timeout.toNanos();
    List<CompletableFuture<Optional<A>>> answers =
        nodes.stream().map(node -> ask(new AgentStreams.Key(cluster, node), question)).toList();
    List<Optional<A>> found = new ArrayList<>();
    answers.forEach(answer -> found.add(await(answer, deadline)));
    return List.copyOf(found);
  }

  private CompletableFuture<Optional<A>> ask(
      AgentStreams.Key node, LongFunction<ManagerMessage> question) {
    long number = numbers.nextLong();
    CompletableFuture<Optional<A>> answer = new CompletableFuture<>();
    open.put(number, new PendingQuestion<>(node, answer));
    var _ =
        answer
            .completeOnTimeout(Optional.empty(), timeout.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete((_, _) -> open.remove(number));
    sender.send(node, question.apply(number));
    return answer;
  }

  private static <A> Optional<A> await(CompletableFuture<Optional<A>> answer, long deadline) {
    try {
      return answer.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** Takes an answer. It is ignored unless it comes from the node that was asked. */
  void onAnswer(AgentStreams.Key from, long number, Optional<A> answer) {
    PendingQuestion<A> waiting = open.get(number);
    if (waiting != null && waiting.node().equals(from)) {
      waiting.answer().complete(answer);
    }
  }
}
