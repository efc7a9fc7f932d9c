package dev.primacy.manager.agents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that only the agent that was asked can answer. */
final class AgentQueriesTest {

  private static final ClusterId ORDERS = new ClusterId("orders");
  private static final NodeId A = new NodeId("a");
  private static final NodeId B = new NodeId("b");
  private static final ServerActivity BACKUP = ServerActivity.newBuilder().setBackups(1).build();

  private AgentQueries inspections = new AgentQueries((_, _) -> {});

  private void answer(NodeId by, ManagerMessage question, Optional<ServerActivity> found) {
    ActivityFound.Builder answer =
        ActivityFound.newBuilder().setQuestion(question.getInspect().getQuestion());
    found.ifPresent(answer::setFound);
    inspections.onAnswer(
        new AgentStreams.Key(ORDERS, by),
        answer.getQuestion(),
        AgentMessage.newBuilder().setInspected(answer).build());
  }

  @Test
  void answersAreInTheOrderOfTheNodes() {
    inspections =
        new AgentQueries((node, question) ->
            answer(
                node.node(),
                question,
                Optional.of(node.node().equals(A) ? BACKUP : ServerActivity.getDefaultInstance())));
    assertThat(query(List.of(A, B)))
        .containsExactly(Optional.of(BACKUP), Optional.of(ServerActivity.getDefaultInstance()));
  }

  @Test
  void nobodyAnswersForAnother() {
    inspections =
        new AgentQueries((_, question) -> {
          answer(B, question, Optional.of(ServerActivity.getDefaultInstance()));
          answer(A, question, Optional.of(BACKUP));
        });
    assertThat(query(List.of(A))).containsExactly(Optional.of(BACKUP));
  }

  @Test
  void anAgentThatCouldNotFindOutIsNotWaitedFor() {
    inspections =
        new AgentQueries((node, question) -> answer(node.node(), question, Optional.empty()));
    long began = System.nanoTime();
    assertThat(query(List.of(A))).containsExactly(Optional.empty());
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(AgentQueries.TIMEOUT);
  }

  @Test
  void aSilentNodeTimesOut() {
    assertThat(query(List.of(A, B))).containsExactly(Optional.empty(), Optional.empty());
  }

  @Test
  void anAnswerOfAnotherKindCountsAsNone() {
    inspections =
        new AgentQueries((node, question) ->
            inspections.onAnswer(
                node,
                question.getReload().getQuestion(),
                AgentMessage.newBuilder()
                    .setInspected(ActivityFound.getDefaultInstance())
                    .build()));
    assertThat(inspections.requestReload(ORDERS, List.of(A))).containsExactly(Optional.empty());
  }

  private List<Optional<ServerActivity>> query(List<NodeId> nodes) {
    return inspections.queryActivity(ORDERS, nodes).stream()
        .map(answer -> Optional.of(answer.getFound()).filter(_ -> answer.hasFound()))
        .toList();
  }
}
