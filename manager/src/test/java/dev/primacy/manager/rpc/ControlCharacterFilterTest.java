package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.LocalFacts;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.Trouble;
import org.junit.jupiter.api.Test;

class ControlCharacterFilterTest {

  @Test
  void noTextCanCommandATerminal() {
    SwitchoverRequest request =
        SwitchoverRequest.newBuilder().setRequestedBy("eve\u001b[2J\u0000\u009b\r").build();
    assertThat(ControlCharacterFilter.clean(request))
        .isEqualTo(request.toBuilder().setRequestedBy("eve\uFFFD[2J\uFFFD\uFFFD\uFFFD").build());
  }

  @Test
  void textsInsideOfListsAndMapsAreCleanedToo() {
    assertThat(ControlCharacterFilter.clean(report("a\u0007b"))).isEqualTo(report("a\uFFFDb"));
  }

  @Test
  void messagesOfPostgresqlStayAsTheyAre() {
    AgentMessage report = report("FATAL: größer\n\tHINT: 日本");
    assertThat(ControlCharacterFilter.clean(report)).isSameAs(report);
  }

  private static AgentMessage report(String text) {
    ServerDetails details =
        ServerDetails.newBuilder()
            .addFindings(ServerFinding.newBuilder().setName("port").setCause(text))
            .build();
    LocalFacts facts =
        LocalFacts.newBuilder()
            .setTrouble(Trouble.newBuilder().setMessage(text))
            .putLimits(text, 7)
            .build();
    return AgentMessage.newBuilder()
        .setReport(AgentReport.newBuilder().setNode("n1").setFacts(facts).setDetails(details))
        .build();
  }

  @Test
  void findsATextBehindNumbersAndOtherMessages() {
    AgentMessage.Builder sent = report("clean").toBuilder();
    sent.getReportBuilder().setAskedNanos(7).getDetailsBuilder().addVirtualIps("a\u009bb");
    AgentMessage cleaned = (AgentMessage) ControlCharacterFilter.clean(sent.build());
    sent.getReportBuilder().getDetailsBuilder().setVirtualIps(0, "a\uFFFDb");
    assertThat(cleaned).isEqualTo(sent.build());
  }
}
