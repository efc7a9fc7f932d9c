package dev.primacy.cli.output;

import dev.primacy.api.v1.FailoverFinding;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.ForcedFailover;
import dev.primacy.api.v1.Loss;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.UnprovenRule;
import dev.primacy.core.units.Amounts;
import java.util.ArrayList;
import java.util.List;

/** Texts for forced failovers: the preflight check, and the result. */
public final class ForcedFailoverText {

  private ForcedFailoverText() {}

  /** Returns what prevents the failover, what the operator must confirm, and what would be lost. */
  public static List<String> format(String cluster, FailoverResponse plan) {
    List<String> lines = new ArrayList<>();
    lines.add("%s: make %s primary instead of %s".formatted(cluster, plan.getTo(), plan.getFrom()));
    for (FailoverFinding finding : plan.getFindingsList()) {
      lines.add("  %s  %s".formatted(finding.getPassed() ? "ok" : "NO", finding.getFound()));
    }
    lines.add("  " + describeFencing(plan));
    for (UnprovenRule gap : plan.getGapsList()) {
      lines.add("  ??  " + describeGap(gap, plan));
    }
    lines.addAll(describeLoss(plan));
    if (plan.getGapsCount() > 0 || plan.hasAllowedLoss()) {
      lines.add(
          "      any logical failover slot would be dropped, so its consumer must copy its data again");
    }
    if (plan.getOtherSiteBytes() > 0 && (plan.getGapsCount() > 0 || plan.hasAllowedLoss())) {
      lines.add(
          "  ??  the other site has %d bytes of WAL that %s lacks; it would keep them and stop following, unless source.max_data_loss there allows that loss"
              .formatted(plan.getOtherSiteBytes(), plan.getTo()));
      lines.add(
          "      to keep those commits instead, type at the other site: primacy site promote %s --dry-run"
              .formatted(cluster));
    }
    return List.copyOf(lines);
  }

  private static String describeFencing(FailoverResponse plan) {
    String from = plan.getFrom();
    return switch (plan.getFencing()) {
      case FENCING_PROVABLE ->
          "ok  %s can be fenced, so that it acknowledges no more commits".formatted(from);
      case FENCING_NEEDS_STATEMENT ->
          "??  the managers cannot tell whether %s is down: make sure that it is".formatted(from);
      case FENCING_SEEN_ALIVE ->
          "NO  %s still runs, but its agent does not answer: stop its PostgreSQL first"
              .formatted(from);
      case FENCING_UNSPECIFIED, UNRECOGNIZED ->
          "NO  the answer is unknown to this version of primacy";
    };
  }

  private static String describeGap(UnprovenRule gap, FailoverResponse plan) {
    String node = plan.getTo();
    if (gap.getAsynchronous()) {
      return "epoch %d, %s: commits may have waited for no standby; an automatic failover may lose %s"
          .formatted(
              gap.getEpoch(), ExplainText.describeRule(gap.getNumber()), plan.getLossLimit());
    }
    return "epoch %1$d, %2$s, %3$s: ruling out data loss needs %5$d of these standbys, available: %4$s"
            .formatted(
                gap.getEpoch(),
                ExplainText.describeRule(gap.getNumber()),
                gap.getRule(),
                gap.getIntactStandbysCount() == 0
                    ? "none"
                    : String.join(" ", gap.getIntactStandbysList()),
                gap.getNeeded())
        + "; so %s may lack acknowledged commits".formatted(node);
  }

  private static List<String> describeLoss(FailoverResponse plan) {
    String from = plan.getFrom();
    if (plan.getGapsCount() == 0 && plan.hasAllowedLoss()) {
      return List.of(
          "  ok  commits may be lost, as the policy allows; "
              + ExplainText.describeKnownAndPossibleLoss(plan.getAllowedLoss()));
    }
    if (plan.getGapsCount() == 0) {
      return List.of("  ok  nothing would be lost");
    }
    if (!plan.hasLacksBytes()) {
      return List.of(
          "  ??  it is unknown how much would be lost: "
              + (plan.hasSeen()
                  ? "%s is stopped; the failover starts it, and waits if it lacks more known WAL than you accept"
                      .formatted(plan.getTo())
                  : "no manager knows how much %s had written".formatted(from)),
          "      decide how many bytes you accept to lose%s: --accept-data-loss BYTES"
              .formatted(
                  plan.hasLacksAtLeastBytes() ? ", at least " + plan.getLacksAtLeastBytes() : ""));
    }
    return List.of(
        "  ??  up to %1$d bytes of the WAL of %2$s would be lost: %2$s was at %3$s"
                .formatted(plan.getLacksBytes(), from, ExplainText.formatPosition(plan.getSeen()))
            + (plan.hasSeenMillisAgo()
                ? ", last heard from " + Amounts.formatMillis(plan.getSeenMillisAgo()) + " ago"
                : "")
            + ", %s is at %s".formatted(plan.getTo(), ExplainText.formatPosition(plan.getHeld())),
        "      anything that it wrote later would be lost too, and is not included"
            + (plan.getUnseenBytes() == 0
                ? ""
                : ": possibly %s more".formatted(Amounts.formatBytes(plan.getUnseenBytes()))));
  }

  /** Returns the result of a forced failover in one sentence. */
  public static String describeOutcome(OperationRecord ended) {
    String move = "%s -> %s".formatted(ended.getForced().getFrom(), ended.getForced().getTo());
    return switch (ended.getOutcome()) {
      case OUTCOME_CONFIRMED ->
          "%s: %s is primary, epoch %d"
              .formatted(move, ended.getChoice().getCandidate(), ended.getEpoch());
      case OUTCOME_SUPERSEDED ->
          move + ": the chosen node failed, and a later epoch replaced this one";
      case OUTCOME_ABORTED ->
          "%s: aborted: %s".formatted(move, OperationProblemText.describe(ended));
      case OUTCOME_UNDER_WAY, OUTCOME_UNSPECIFIED, UNRECOGNIZED -> move;
    };
  }

  /** Returns what the operator confirmed when ordering the failover. */
  static List<String> listConfirmations(ForcedFailover request) {
    List<String> lines = new ArrayList<>();
    if (request.getFromIsDown()) {
      lines.add(
          "%s confirmed that %s is down".formatted(request.getRequestedBy(), request.getFrom()));
    }
    if (request.hasAcceptedBytes()) {
      lines.add(
          "%s accepted a loss of %d bytes%s"
              .formatted(
                  request.getRequestedBy(),
                  request.getAcceptedBytes(),
                  request.hasSeen()
                      ? " of the WAL of "
                          + request.getFrom()
                          + " up to "
                          + ExplainText.formatPosition(request.getSeen())
                      : ", while the real loss was unknown"));
    }
    return lines;
  }

  /** Returns how much WAL only the old primary had. */
  static String describeLoss(Loss loss) {
    return loss.hasBytes()
        ? "%s came back with %d bytes of WAL after %s that no other node has"
            .formatted(
                loss.getPrimary(), loss.getBytes(), ExplainText.formatPosition(loss.getKept()))
        : "all that %1$s wrote after %2$s; the amount is known when %1$s is back"
            .formatted(loss.getPrimary(), ExplainText.formatPosition(loss.getKept()));
  }
}
