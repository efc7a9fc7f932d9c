package dev.primacy.postgres.gate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ChangeKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ChangeGateTest {
  private final ChangeGate gate = new ChangeGate();

  @Test
  void refusesUntilItHasAMode() throws Exception {
    assertThat(gate.run(ChangeKind.STATE_FILES, () -> fail("it ran"))).isFalse();
  }

  @Test
  void aRunningChangeDelaysOnlyTheConfirmationOfAPause() throws Exception {
    gate.setMode(AgentMode.MANAGED);
    Runnable meanwhile =
        () -> {
          assertThat(gate.findUnfinishedChange()).isEmpty();
          assertThat(gate.callUnchecked(ChangeKind.SLOTS, () -> "another")).isPresent();
          assertThat(gate.callUnchecked(ChangeKind.ROLE, () -> "promoted")).isPresent();
          gate.setMode(AgentMode.PAUSED);
          assertThat(gate.callUnchecked(ChangeKind.FENCE, () -> "stopped")).isPresent();
          assertThat(gate.callUnchecked(ChangeKind.SLOTS, () -> "dropped")).isEmpty();
          assertThat(gate.findUnfinishedChange()).hasValue(ChangeKind.SLOTS);
        };
    assertThat(
            gate.run(
                ChangeKind.SLOTS,
                () -> CompletableFuture.runAsync(meanwhile).orTimeout(1, TimeUnit.MINUTES).join()))
        .isTrue();
    assertThat(gate.findUnfinishedChange()).isEmpty();
  }

  @Test
  void aFailedChangeHasEnded() {
    gate.setMode(AgentMode.MANAGED);
    assertThatThrownBy(() ->
            gate.run(
                ChangeKind.SLOTS,
                () -> {
                  throw new IOException("full");
                }))
        .hasMessage("full");
    gate.setMode(AgentMode.OBSERVED);
    assertThat(gate.findUnfinishedChange()).isEmpty();
  }

  @Test
  void theGuideShowsTheTable() throws IOException {
    StringBuilder table =
        new StringBuilder(
            "| the agent | observed | paused | managed |\n| --- | --- | --- | --- |\n");
    for (ChangeKind kind : ChangeKind.values()) {
      table.append("| ").append(kind.description());
      for (AgentMode mode : AgentMode.values()) {
        table.append(kind.isAllowedIn(mode) ? " | yes" : " | no");
      }
      table.append(" |\n");
    }
    Path guide = Path.of("../docs/guides/pause.md");
    if (Boolean.getBoolean("approve")) {
      Files.writeString(
          guide,
          Files.readString(guide).replaceFirst("\\| the agent \\|(.+\n)+", table.toString()));
    }
    assertThat(guide).content().as("to update the guide, run: make approve").contains(table + "\n");
  }
}
