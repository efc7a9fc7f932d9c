package dev.primacy.cli.output;

import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.Choice;
import dev.primacy.api.v1.Completeness;
import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.Count;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FencingEvidence;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.Observation;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.PhaseTime;
import dev.primacy.api.v1.PoolerIncident;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.Ranked;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.NoActionText;
import dev.primacy.manager.overview.Writes;
import dev.primacy.manager.tracking.OutageHistory;
import dev.primacy.manager.tracking.PoolerIncidents;
import dev.primacy.wire.EnumMapping;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The output of the {@code explain} command: one change of primary with its evidence and the time
 * of each phase, and what the managers wait for now.
 */
public final class ExplainText {

  // A clause that recommends this very command.
  private static final Pattern ADVICE_TO_EXPLAIN = Pattern.compile("; [^;]*primacy explain[^;]*");

  private final TerminalCapabilities style;
  private final List<String> lines = new ArrayList<>();

  private ExplainText(TerminalCapabilities style) {
    this.style = style;
  }

  /**
   * If something is wrong now, that comes before a change of primary that has ended. Otherwise a
   * reader would take an old failover for the cause of today's outage.
   *
   * @param status says what else is wrong now
   * @param isByNumber whether the operator has asked for this operation, which then comes first
   */
  public static List<String> format(
      ExplainResponse answer,
      StatusResponse status,
      boolean isByNumber,
      TerminalCapabilities style) {
    ExplainText past = new ExplainText(style);
    if (answer.hasOperation()) {
      past.addOperation(answer.getCluster(), answer.getOperation());
      past.addEffectOnClients(answer);
      if (answer.getLostCommits() > 0) {
        past.addTitledLine(
            "lost",
            "cancelled commits that got a success (at most %d); see: primacy history %s"
                .formatted(answer.getLostCommits(), answer.getCluster()));
      }
    } else {
      past.lines.add(answer.getCluster() + ": no change of primary is recorded");
    }
    ExplainText now = new ExplainText(style);
    now.addCurrentState(answer, status);
    answer
        .getFencesList()
        .forEach(found -> now.addTitledLine("fencing", Diagnostics.describe(found)));
    List<Diagnostic> diagnostics = Diagnostics.listAll(status);
    for (Diagnostic found : diagnostics) {
      if (found.getSeverity() != SEVERITY_OK
          && now.lines.stream().noneMatch(line -> line.contains(found.getMessage()))) {
        now.addTitledLine(
            Diagnostics.formatSeverity(found),
            ADVICE_TO_EXPLAIN.matcher(Diagnostics.describe(found)).replaceAll(""));
      }
    }
    boolean hasEnded =
        answer.hasOperation() && answer.getOperation().getOutcome() != Outcome.OUTCOME_UNDER_WAY;
    boolean hasProblem = diagnostics.stream().anyMatch(Diagnostics::isProblem);
    String heading = style.colorize(Tone.STRONG, answer.getCluster()) + ": current state";
    return (hasEnded && hasProblem && !isByNumber
            ? Stream.of(List.of(heading), now.lines, List.of(""), past.lines)
            : Stream.of(past.lines, now.lines))
        .flatMap(List::stream)
        .toList();
  }

  static List<String> format(ExplainResponse answer, TerminalCapabilities style) {
    return format(answer, StatusResponse.getDefaultInstance(), false, style);
  }

  private void addOperation(String cluster, OperationRecord operation) {
    lines.add(
        style.colorize(Tone.STRONG, "%s, epoch %d".formatted(cluster, operation.getEpoch()))
            + ": "
            + describeOutcome(operation));
    addTitledLine("when", HistoryText.formatStartTime(operation, ZoneId.systemDefault()));
    if (OperationProblemText.isStepDown(operation)) {
      addTitledLine("why", OperationProblemText.describe(operation));
      return;
    }
    if (OperationProblemText.isFromOtherSite(operation)) {
      addSiteOperation(operation);
      return;
    }
    if (operation.hasCause()) {
      List<Observation> evidence = operation.getCause().getEvidenceList();
      boolean isClean =
          evidence.stream().anyMatch(one -> one.getSeen() == Seen.SEEN_CLEAN_STOP_REPORTED);
      addTitledLine(
          "why",
          operation.getCause().getNode()
              + ": "
              + (isClean ? "shut down" : EnumMapping.toWords(operation.getCause().getVerdict())));
      evidence.stream()
          .filter(one -> one.getSeen() != Seen.SEEN_MEASURED)
          .map(Observation::getDetail)
          .filter(cause -> !cause.isEmpty())
          .forEach(cause -> lines.add("    " + cause));
      evidence.forEach(this::addEvidence);
    }
    Stream.concat(
            Stream.of(operation.getProblem().getHeldUpBy()),
            operation.getCause().getEvidenceList().stream().map(Observation::getHeldUpBy))
        .filter(words -> !words.isEmpty())
        .forEach(words -> addTitledLine("stop", "held up by " + words));
    if (operation.hasForced()) {
      addTitledLine(
          "requested",
          "by %s: failover to %s"
              .formatted(operation.getForced().getRequestedBy(), operation.getForced().getTo()));
      ForcedFailoverText.listConfirmations(operation.getForced())
          .forEach(line -> lines.add("    " + line));
    }
    if (operation.hasChoice()) {
      addChoice(operation.getChoice());
    }
    if (operation.getLossesCount() > 0) {
      addTitledLine("lost", "commits that the new primary may lack");
      operation
          .getLossesList()
          .forEach(loss -> lines.add("    " + ForcedFailoverText.describeLoss(loss)));
    }
    addPhases(
        operation.hasPlanned()
            ? "time since the primary was told to stop"
            : "time since the first suspicion",
        operation.getPhaseTimesList());
  }

  private void addEffectOnClients(ExplainResponse answer) {
    ZoneId zone = ZoneId.systemDefault();
    if (answer.hasOutage()) {
      addTitledLine(
          "outage", OutageHistory.describeLength(answer.getOutage()) + "; clients may lose more");
      lines.add(
          "    it counts from the last sign that writes worked, so the phases may add up to less");
    }
    for (PoolerIncident incident : answer.getPoolerIncidentsList()) {
      addTitledLine(
          "pooler",
          HistoryText.formatTime(incident.getBeganAtMillis(), zone)
              + ": "
              + PoolerIncidents.describe(incident));
    }
  }

  /**
   * The recorded evidence names a node of this site in place of the source's primary, and would
   * mislead.
   */
  private void addSiteOperation(OperationRecord operation) {
    boolean isPlanned = !OperationProblemText.isSitePromotion(operation);
    addTitledLine("why", OperationProblemText.describe(operation));
    addTitledLine(
        "other site",
        isPlanned
            ? "its primary has stopped cleanly, and all its WAL has arrived here"
            : "not fenced; the commits that had not arrived here are lost");
    if (operation.hasChoice()) {
      addChoice(operation.getChoice().toBuilder().clearFences().clearCompleteness().build());
    }
    addPhases("time since the request", operation.getPhaseTimesList());
  }

  private static String describeOutcome(OperationRecord operation) {
    if (operation.getPlanned().hasSuccessor()
        && operation.getOutcome() == Outcome.OUTCOME_CONFIRMED) {
      return "the writes were handed over to the other site";
    }
    String candidate = operation.getChoice().getCandidate();
    return switch (operation.getOutcome()) {
      case OUTCOME_UNDER_WAY ->
          candidate.isEmpty()
              ? "no new primary is chosen yet"
              : candidate + " is chosen, but not confirmed yet by a first commit";
      case OUTCOME_CONFIRMED ->
          candidate.isEmpty()
              ? OperationProblemText.describe(operation)
              : candidate + " became primary";
      case OUTCOME_ABORTED ->
          "the %s was aborted: "
                  .formatted(
                      operation.getPlanned().hasSuccessor()
                          ? "move to the other site"
                          : "switchover")
              + OperationProblemText.describe(operation);
      case OUTCOME_SUPERSEDED ->
          candidate.isEmpty()
              ? "a later epoch replaced this one before a node was chosen"
              : candidate
                  + " failed before a first commit confirmed it as primary, and a later epoch replaced this one; its"
                  + " agent's log says why";
      case OUTCOME_UNSPECIFIED, UNRECOGNIZED -> "an outcome unknown to this version of primacy";
    };
  }

  private void addEvidence(Observation observation) {
    if (observation.getSeen() == Seen.SEEN_MEASURED) {
      lines.add("    %s: %s".formatted(observation.getObserver(), observation.getDetail()));
      return;
    }
    lines.add(
        "    %s: %s, %s before the decision"
            .formatted(
                observation.getObserver(),
                EnumText.describe(observation.getSeen()),
                Amounts.formatMillis(observation.getMillisAgo())));
  }

  private void addChoice(Choice choice) {
    addTitledLine(
        "chosen",
        "%s, %s, with WAL up to %s"
            .formatted(
                choice.getCandidate(),
                EnumMapping.toWords(choice.getOrigin()),
                formatPosition(choice.getPosition())));
    int first = choice.getPosition().getTimeline().getNumber() + 1;
    int last = choice.getTimeline() - 1;
    if (first <= last) {
      addTitledLine(
          "timeline",
          "%d, because another promotion may have taken timeline %s"
              .formatted(choice.getTimeline(), first == last ? first : first + " to " + last));
    }
    if (choice.getFencesCount() > 0) {
      boolean isAssumed =
          choice.getFencesList().stream()
              .anyMatch(fence ->
                  fence.getKind() == FencingEvidenceKind.FENCING_EVIDENCE_KIND_LEASE_EXPIRED
                      && !fence.getWatchdog());
      addTitledLine(
          "fenced",
          isAssumed
              ? "only by assumption: if its agent hangs, the old primary still acknowledges commits, and they will be lost"
              : "no earlier primary can acknowledge a commit that the chosen node lacks");
      choice.getFencesList().forEach(fence -> lines.add("    " + describeFence(fence)));
    }
    if (choice.getCompletenessCount() > 0) {
      addTitledLine("complete", describeGuarantee(choice));
      choice
          .getCompletenessList()
          .forEach(proof -> lines.add("    " + describeCompleteness(proof)));
    }
    if (choice.getRankingCount() > 0) {
      addTitledLine("ranking", "best node first");
      addRanking(choice.getRankingList());
    }
    addTitledLine(
        "durability",
        choice.getRequired() == 0
            ? "at first, new commits are only on " + choice.getCandidate()
            : choice.getFollowersCount() == 0
                ? "at first, writes hang, because no standby could acknowledge them yet"
                : "at first, each commit is on %s and %d of (%s)"
                    .formatted(
                        choice.getCandidate(),
                        choice.getRequired(),
                        String.join(" ", choice.getFollowersList())));
  }

  private static String describeGuarantee(Choice choice) {
    boolean accepted =
        choice.getCompletenessList().stream()
            .anyMatch(c -> c.getKind() == CompletenessKind.COMPLETENESS_KIND_LOSS_ACCEPTED);
    if (accepted) {
      return "acknowledged commits may be lost; an operator accepted this";
    }
    return choice.getCompletenessList().stream()
            .anyMatch(c -> c.getKind() == CompletenessKind.COMPLETENESS_KIND_FLOOR_HELD)
        ? "acknowledged commits may be lost, as the policy allows"
        : "the chosen node holds every commit that waited for a standby";
  }

  static String describeKnownAndPossibleLoss(Completeness proof) {
    return "known loss: %s of WAL; possible loss: %s"
        .formatted(
            Amounts.formatBytes(proof.getDistanceBytes()),
            proof.getUnseenUnknown()
                ? "also all that the primary wrote after its last report, an unknown amount"
                : proof.getUnseenBytes() == 0
                    ? "also what the primary wrote just after its last report"
                    : "about %s, if the primary wrote on until it was fenced"
                        .formatted(
                            Amounts.formatBytes(
                                proof.getDistanceBytes() + proof.getUnseenBytes())));
  }

  private static String describeFence(FencingEvidence fence) {
    String prefix = "epoch %d, %s: ".formatted(fence.getEpoch(), fence.getPrimary());
    return prefix
        + switch (fence.getKind()) {
          case FENCING_EVIDENCE_KIND_QUORUM_DETACHED ->
              "enough synchronous standbys have disconnected from it: "
                  + fence.getCountsList().stream()
                      .map(ExplainText::describeQuorumCount)
                      .collect(joining("; "));
          case FENCING_EVIDENCE_KIND_AGENT_CONFIRMED ->
              "its agent confirmed that the server has exited";
          case FENCING_EVIDENCE_KIND_SELF_CHOSEN -> "it is the chosen node itself";
          case FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE ->
              fence.getRequestedBy() + " confirmed that it is down";
          case FENCING_EVIDENCE_KIND_LEASE_EXPIRED ->
              (fence.getWatchdog()
                      ? "its lease has expired, so either the agent has stopped PostgreSQL or the watchdog has reset the host"
                      : "its lease has expired, so its agent should have stopped PostgreSQL; nothing has confirmed the stop")
                  + fence.getCountsList().stream()
                      .map(c -> "; " + describeQuorumCount(c))
                      .collect(joining());
          case FENCING_EVIDENCE_KIND_HOST_OFF -> "the fence command confirmed that its host is off";
          case FENCING_EVIDENCE_KIND_EARLIER -> "already fenced in an earlier failover";
          case FENCING_EVIDENCE_KIND_UNSPECIFIED, UNRECOGNIZED ->
              "by evidence unknown to this version of primacy";
        };
  }

  static String describeRule(long number) {
    return number == 0
        ? "a synchronous standby list that was being changed"
        : "version %d of the synchronous standby list".formatted(number);
  }

  private static String describeQuorumCount(Count count) {
    return count.getNeeded() == 0
        ? "none needed in " + describeRule(count.getRule())
        : "%d needed, %d found (%s) in %s"
            .formatted(
                count.getNeeded(),
                count.getCountedCount(),
                String.join(" ", count.getCountedList()),
                describeRule(count.getRule()));
  }

  private static String describeCompleteness(Completeness proof) {
    String candidate = proof.getCandidate();
    return "epoch %d: ".formatted(proof.getEpoch())
        + switch (proof.getKind()) {
          case COMPLETENESS_KIND_QUORUM_INTACT ->
              "enough synchronous standbys still hold what they acknowledged: "
                  + describeQuorumCount(proof.getCount());
          case COMPLETENESS_KIND_LATER_TIMELINE ->
              "%s holds WAL of the later epoch %d".formatted(candidate, proof.getLaterEpoch());
          case COMPLETENESS_KIND_LATER_POSITION ->
              "%s holds the WAL with which the later epoch %d began"
                  .formatted(candidate, proof.getLaterEpoch());
          case COMPLETENESS_KIND_LATER_MARKER ->
              "%s holds the epoch marker of the later epoch %d"
                  .formatted(candidate, proof.getLaterEpoch());
          case COMPLETENESS_KIND_OWN_PRIMARY ->
              candidate + " was the primary of that epoch, and its data are unchanged";
          case COMPLETENESS_KIND_FINAL_POSITION ->
              "%s holds all WAL up to %s, where the primary of that epoch was stopped"
                  .formatted(candidate, formatPosition(proof.getPosition()));
          case COMPLETENESS_KIND_FLOOR_HELD ->
              "%s waits for no standby; %s"
                  .formatted(describeRule(proof.getRule()), describeKnownAndPossibleLoss(proof));
          case COMPLETENESS_KIND_LOSS_ACCEPTED ->
              "not proven; %s lacks %s, and %s accepted a loss of %d bytes"
                  .formatted(
                      candidate,
                      !proof.hasDistanceBytes()
                          ? "an unknown amount of WAL"
                          : proof.getDistanceBytes() + " bytes of the last known WAL",
                      proof.getRequestedBy(),
                      proof.getAcceptedBytes());
          case COMPLETENESS_KIND_UNSPECIFIED, UNRECOGNIZED ->
              "by evidence unknown to this version of primacy";
        };
  }

  private void addRanking(List<Ranked> ranking) {
    Columns columns = new Columns(style, "    ");
    for (Ranked ranked : ranking) {
      columns.addRow(
          Cell.of(ranked.getNode()),
          Cell.of(formatPosition(ranked.getPosition())),
          Cell.of(EnumText.describe(ranked.getStanding())));
    }
    lines.addAll(columns.render());
  }

  static String formatPosition(Position position) {
    return "timeline %d, %s".formatted(position.getTimeline().getNumber(), position.getLsn());
  }

  private void addPhases(String since, List<PhaseTime> marks) {
    if (marks.isEmpty()) {
      return;
    }
    addTitledLine("phases", since);
    Columns columns = new Columns(style, "    ");
    long before = marks.getFirst().getMillis();
    for (PhaseTime mark : marks) {
      columns.addRow(
          Cell.of(EnumMapping.toWords(mark.getPhase())),
          Cell.ofNumber(Amounts.formatMillis(mark.getMillis())),
          Cell.ofNumber("+" + Amounts.formatMillis(mark.getMillis() - before)));
      before = mark.getMillis();
    }
    lines.addAll(columns.render());
  }

  private void addCurrentState(ExplainResponse answer, StatusResponse status) {
    String waiting = NoActionText.describe(answer.getWaiting(), answer.getCluster());
    if (!waiting.isEmpty()) {
      addTitledLine("now", waiting);
      answer.getEvidenceList().forEach(this::addEvidence);
    } else if (Diagnostics.listAll(status).stream().anyMatch(Diagnostics::isProblem)) {
      status
          .getClustersList()
          .forEach(cluster ->
              addTitledLine(
                  "now",
                  Writes.of(cluster).describe(cluster).words() + "; see the problems below"));
    } else if (answer.getOperation().getOutcome() == Outcome.OUTCOME_CONFIRMED) {
      addTitledLine("now", "nothing to do");
    }
    if (answer.hasBestLeft()) {
      addTitledLine("missing", "for a failover to the remaining node with the most data");
      ForcedFailoverText.format(answer.getCluster(), answer.getBestLeft())
          .forEach(line -> lines.add("    " + line));
      lines.add(
          "    to see the complete command: primacy failover %s --to %s --dry-run"
              .formatted(answer.getCluster(), answer.getBestLeft().getTo()));
    }
  }

  private void addTitledLine(String title, String text) {
    lines.add("  " + style.colorize(Tone.FAINT, title) + " ".repeat(12 - title.length()) + text);
  }
}
