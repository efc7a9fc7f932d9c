package dev.primacy.manager.operator;

import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.core.id.ManagerId;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.metrics.Metrics;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ServerRestartHandlerTest {
  @Test
  void aPrimaryThatWouldNotBePromotedAgainIsNotRestarted() {
    var site = withSource(aWritableSite(), "x primary 1:90 12?");
    var agents =
        new AgentStreams(
            new ManagerId("m1"),
            () -> FakeLog.only(site.state()),
            _ -> Optional.empty(),
            (_, _) -> {},
            new FakeLog()::status,
            Metrics.ofManager("m1"));
    var request =
        RestartServerRequest.newBuilder()
            .setCluster("orders")
            .setNode("a")
            .setInPlace(true)
            .setRequestedBy("ada")
            .setIncarnation(site.observationsByNode().report("a").facts().incarnation())
            .build();

    assertThatThrownBy(
            () -> new ServerRestartHandler(FakeLog.applyingTo(site), agents).handle(request))
        .hasMessageContaining("the other site was promoted");
  }
}
