package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.PauseRequest;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.ResumeResponse;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RequestTextTest {
  @Test
  void aRequestReadsAsItsCommandWithoutSecrets() {
    var secret = ConfigurationSetting.newBuilder().setKey("clone.command").addValues("secret");

    assertThat(
            Stream.<Message.Builder>of(
                PauseRequest.newBuilder()
                    .setCluster("a")
                    .setForMillis(3_600_000)
                    .setReason("new disk"),
                RestartServerRequest.newBuilder().setNode("b").setIncarnation(7).setInPlace(true),
                RemoveNodeRequest.newBuilder().setNode("b").setConfirmed(true),
                ResumeRequest.newBuilder().addDiscard("b").addDiscard("c"),
                CreateClusterRequest.newBuilder().addSettings(secret),
                ChangeConfigurationRequest.newBuilder().addSettings(secret)))
        .map(request -> RequestText.formatRequest(request.build()))
        .containsExactly(
            "pause --for 1h --reason 'new disk'",
            "restart --node b --in-place",
            "remove-node b --yes",
            "resume --discard b,c",
            "cluster create",
            "config set clone.command");
  }

  @Test
  void anAnswerShowsNoFields() {
    assertThat(
            Stream.<Message.Builder>of(
                ResumeResponse.newBuilder().setCounted(1).setResumed(true),
                ResumeResponse.newBuilder().setRefused(true),
                RemoveNodeResponse.newBuilder().setAsyncFallbackMillis(1),
                RestartServerResponse.newBuilder(),
                RestartServerResponse.newBuilder().addObstacles("busy")))
        .map(answer -> RequestText.formatAnswer(answer.build()))
        .containsExactly(
            "resumed", "refused: the pause goes on", "removed", "accepted", "nothing was begun");
  }

  @Test
  void theFirstStepOfASwitchoverDoesNotReadAsAFailure() {
    var request = SwitchoverRequest.newBuilder().setTo("b").setPrewarm(true).build();
    var answer = SwitchoverResponse.newBuilder().setTo("b").setPrewarmRequest(7).build();

    assertThat(RequestText.formatRequest(request)).isEqualTo("switchover --to b");
    assertThat(RequestText.formatAnswer(answer)).isEqualTo("prewarming b first");
  }
}
