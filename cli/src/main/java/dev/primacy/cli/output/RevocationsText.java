package dev.primacy.cli.output;

import dev.primacy.api.v1.ListCertificatesResponse;
import dev.primacy.api.v1.Revocation;
import dev.primacy.api.v1.SeenCertificate;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/** The output of {@code cert list}: the certificates that have called, then the revoked ones. */
public final class RevocationsText {

  private RevocationsText() {}

  public static List<String> format(
      ListCertificatesResponse list, TerminalCapabilities style, ZoneId zone) {
    List<String> revoked =
        list.getRevocationsList().stream().map(Revocation::getCertificate).toList();
    Columns seen =
        new Columns(style, "  ").addHeader("CERTIFICATE", "LAST CALL", "FROM", "REACHES");
    for (SeenCertificate each : list.getSeenList()) {
      seen.addRow(
          Cell.of(each.getCertificate()),
          formatTime(each.getAtMillis(), zone),
          Cell.of(each.getHost()),
          revoked.contains(each.getCertificate())
              ? Cell.of("revoked", Tone.BAD)
              : Cell.of(each.getLimits()));
    }
    Columns revocations = new Columns(style, "  ").addHeader("CERTIFICATE", "REVOKED", "BY");
    for (Revocation each : list.getRevocationsList()) {
      revocations.addRow(
          Cell.of(each.getCertificate()),
          formatTime(each.getAtMillis(), zone),
          Cell.of(each.getBy()));
    }
    List<String> lines = new ArrayList<>();
    lines.add(
        style.colorize(Tone.STRONG, "seen by %s since its start".formatted(list.getAnsweredBy())));
    lines.addAll(list.getSeenCount() == 0 ? List.of("  none") : seen.render());
    lines.add("");
    lines.add(style.colorize(Tone.STRONG, "revoked"));
    lines.addAll(revoked.isEmpty() ? List.of("  none") : revocations.render());
    for (String forgotten : list.getNotInLogList()) {
      lines.add(
          style.colorize(
              Tone.BAD,
              "%s remembers a revocation that is not in its Raft log, so other managers may accept that certificate; repeat it: primacy cert revoke %s"
                  .formatted(list.getAnsweredBy(), forgotten)));
    }
    return List.copyOf(lines);
  }

  private static Cell formatTime(long millis, ZoneId zone) {
    return Cell.of(HistoryText.TIME.format(Instant.ofEpochMilli(millis).atZone(zone)));
  }
}
