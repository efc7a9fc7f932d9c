package dev.primacy.wire;

import dev.primacy.api.v1.AgentReport;
import dev.primacy.api.v1.AgentState;
import dev.primacy.api.v1.Order;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.given.DamagedInput;
import dev.primacy.core.order.Goal;
import org.junit.jupiter.api.Test;

/** Messages of other processes, and the agent's state file, may contain any value. */
class DamagedInputTest {

  @Test
  void reports() {
    DamagedInput.feed(
        input -> {
          var _ = ReportMapper.read(AgentReport.parseFrom(input));
        },
        RoundTripTest.servers()
            .map(server -> RoundTripTest.report(server, new Goal.Enrol(18)))
            .map(report ->
                ReportMapper.write(report, ServerDetails.getDefaultInstance()).toByteArray())
            .toArray(byte[][]::new));
  }

  @Test
  void orders() {
    DamagedInput.feed(
        input -> {
          var _ = OrderMapper.read(Order.parseFrom(input));
          var _ = AgentMemoryMapper.read(AgentState.parseFrom(input));
        },
        RoundTripTest.goals()
            .map(goal -> Order.newBuilder().setGoal(OrderMapper.write(goal)).build().toByteArray())
            .toArray(byte[][]::new));
  }
}
