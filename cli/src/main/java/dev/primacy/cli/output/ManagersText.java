package dev.primacy.cli.output;

import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_READY;

import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.wire.EnumMapping;
import java.util.ArrayList;
import java.util.List;

/**
 * The output of the {@code managers} command: all managers, and for each problem its effect and
 * what to type.
 */
public final class ManagersText {

  private ManagersText() {}

  public static List<String> format(StatusResponse status, TerminalCapabilities style) {
    Columns columns = new Columns(style, "  ").addHeader("MANAGER", "ADDRESS", "ROLE", "VERSION");
    for (ManagerStatus manager : status.getManagersList()) {
      columns.addRow(
          Cell.of(manager.getId()),
          Cell.of(manager.getAddress()),
          Cell.of(EnumMapping.toWords(manager.getRole()), chooseTone(manager.getRole())),
          Cell.of(manager.getVersion().isEmpty() ? "-" : manager.getVersion()));
    }
    List<String> lines = new ArrayList<>();
    lines.add(style.colorize(Tone.STRONG, "managers"));
    lines.addAll(columns.render());
    status.getDiagnosticsList().stream()
        .filter(each -> !MANAGERS_READY.matches(each))
        .forEach(each ->
            lines.addAll(
                DiagnosticText.formatForStatus(each, DiagnosticText.formatCluster(each), style)));
    return lines;
  }

  private static Tone chooseTone(ManagerRole role) {
    return switch (role) {
      case MANAGER_ROLE_LEADER -> Tone.STRONG;
      case MANAGER_ROLE_FOLLOWER -> Tone.PLAIN;
      case MANAGER_ROLE_WAITING -> Tone.UNSETTLED;
      case MANAGER_ROLE_UNREACHABLE -> Tone.BAD;
      case MANAGER_ROLE_UNSPECIFIED, UNRECOGNIZED -> Tone.FAINT;
    };
  }
}
