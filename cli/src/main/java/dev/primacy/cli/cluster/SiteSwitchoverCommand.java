package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_DIVERGED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.SOURCE_FOREIGN;

import dev.primacy.api.v1.GetSiteResponse;
import dev.primacy.api.v1.HandOverSiteRequest;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Interruptions;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.diagnostics.NodeStatuses;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.wire.EnumMapping;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code site switchover} command. It keeps no state: it reads both sites, and does the steps
 * that are left.
 */
@Command(
    name = "switchover",
    mixinStandardHelpOptions = true,
    description = {
      "Moves the writes to the standby cluster, and lets the old site follow it. No commit is lost.",
      "A closed terminal or Ctrl-C does not stop a move. If the command is killed, repeat it."
    })
final class SiteSwitchoverCommand implements Runnable {
  @Mixin private final ClusterParameter cluster = new ClusterParameter();
  @Mixin private final SiteCommand.Consent consent = new SiteCommand.Consent();

  @Option(
      names = "--from",
      required = true,
      paramLabel = "FILE",
      description = "The client file of the site that takes the writes now.")
  private Path fromFile = Path.of("");

  @Option(
      names = "--to",
      required = true,
      paramLabel = "FILE",
      description = "The client file of its standby cluster.")
  private Path toFile = Path.of("");

  @Option(
      names = "--lose-slots",
      description = "Go on although logical failover slots stay behind.")
  private boolean loseSlots;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "5min",
      description = "How long to wait at each step." + ProgressTimeout.HELP)
  private int timeout;

  private final CommandContext context;
  private OptionalLong lastSeenWritable = OptionalLong.empty();

  SiteSwitchoverCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    try (ManagerClient ofFrom = RemoteOptions.connectTo(fromFile, timeout, context);
        ManagerClient ofTo = RemoteOptions.connectTo(toFile, timeout, context)) {
      move(
          new SiteClient(ofFrom, cluster, timeout, context),
          new SiteClient(ofTo, cluster, timeout, context));
    }
  }

  private void move(SiteClient from, SiteClient to) {
    from.requireOtherSiteOfSameDatabase(to);
    requireRoles(from, to);
    Optional<HandOverSiteRequest> request = Optional.empty();
    if (!to.isStandbyCluster() || from.handsOverTo(to)) {
      context.printMessage(
          to.isStandbyCluster()
              ? "this move has begun already, and only its remaining steps are left"
              : "the site of %s has the writes already; to move them away from there, swap --from and --to"
                  .formatted(toFile));
      if (consent.dryRun) {
        return;
      }
    } else {
      request = prepare(from, to);
      if (request.isEmpty()) {
        return;
      }
    }
    Interruptions.outliveTerminal(context);
    try (var _ =
        Interruptions.defer(context, "a move that is half done leaves both sites read-only")) {
      request.ifPresent(first -> begin(from, first));
      if (to.isStandbyCluster()) {
        carryHandover(from, to);
      }
      to.awaitPrimary();
    }
    context
        .out()
        .println(
            "the site of %s takes the writes, on %s%s"
                .formatted(toFile, to.status().getPrimary(), describePause()));
    from.awaitStreaming();
    context
        .out()
        .println(
            "the site of %s follows it, with the standby leader %s"
                .formatted(fromFile, from.status().getSite().getStandbyLeader()));
  }

  private void requireRoles(SiteClient from, SiteClient to) {
    if (to.handsOverTo(from)) {
      throw SiteClient.refuse(
          "a move in the other direction is half done; complete it first: primacy site switchover %s --from %s --to %s"
              .formatted(to.cluster(), toFile, fromFile));
    }
    if (!from.isStandbyCluster() && !to.isStandbyCluster()) {
      throw SiteClient.refuse(
          "neither site is a standby cluster, so both may take writes. To see what one of them would lose: primacy site follow %s -c SITE_TO_DISCARD --source SITE_TO_KEEP --dry-run"
              .formatted(from.cluster()));
    }
    if (from.isStandbyCluster() && to.isStandbyCluster() && !from.handsOverTo(to)) {
      throw SiteClient.refuse(
          "both sites are standby clusters, and neither has handed the writes over to the other. If they follow each other, promote one: "
              + formatPromotion(to, toFile)
              + " --force");
    }
  }

  private static String formatPromotion(SiteClient site, Path file) {
    return "primacy site promote %s -c %s".formatted(site.cluster(), file);
  }

  /** Returns the request that begins the move; empty after a dry run. */
  private Optional<HandOverSiteRequest> prepare(SiteClient from, SiteClient to) {
    awaitReady(from, to);
    GetSiteResponse target = to.fetch(true);
    var request =
        HandOverSiteRequest.newBuilder()
            .setCluster(from.cluster())
            .addAllSourceHosts(target.getAddressesList())
            .addAllFailoverSlots(target.getFailoverSlotsList())
            .setLoseSlots(loseSlots)
            .setRequestedBy(SiteClient.USER);
    if (target.hasNextPrimary()) {
      request.setNextPrimary(target.getNextPrimary());
    }
    SiteChangeResponse plan =
        from.send(
            o -> o.handOverSite(request.setSuccessor(target.getId()).setDryRun(true).build()));
    if (!consent.ask(
        context,
        Stream.concat(plan.getConsequencesList().stream(), describeArchiveRisks(target)).toList(),
        "Move the writes from %s to %s? They stop for some seconds, and open transactions are cancelled."
            .formatted(fromFile, toFile))) {
      return Optional.empty();
    }
    // Check again, because the operator may have taken long to confirm.
    awaitReady(from, to);
    return Optional.of(
        request
            .setSuccessor(to.last().getId())
            .clearFailoverSlots()
            .addAllFailoverSlots(to.last().getFailoverSlotsList())
            .setDryRun(false)
            .build());
  }

  private void begin(SiteClient from, HandOverSiteRequest request) {
    context.printMessage(
        "the move begins; if this command is killed, repeat it, or else writes stay stopped");
    var _ = from.send(o -> o.handOverSite(request));
    lastSeenWritable = OptionalLong.of(System.nanoTime());
  }

  private Stream<String> describeArchiveRisks(GetSiteResponse target) {
    return target.getStatus().getNodesList().stream()
        .filter(node -> NodeStatuses.hasFinding(node, SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT))
        .map(node ->
            "%s of %s lacks WAL that is not archived yet, so the archive may get a hole; let the archiver catch up first"
                .formatted(node.getName(), toFile));
  }

  private void awaitReady(SiteClient from, SiteClient to) {
    if (to.status().getSite().getSourceHostsCount() == 0) {
      throw SiteClient.refuse(
          "the archive lacks the last WAL, so the standby cluster must stream: primacy config set %s -c %s source.hosts=%s"
              .formatted(to.cluster(), toFile, String.join(",", from.last().getAddressesList())));
    }
    to.await(site -> {
      from.await(_ -> Optional.empty());
      requireRoles(from, to);
      return findObstacle(from, site)
          .map(why ->
              "the move has not begun, because the site of %s is not ready: %s"
                  .formatted(toFile, why));
    });
  }

  private Optional<String> findObstacle(SiteClient from, GetSiteResponse target) {
    if (!target.hasId()) {
      throw SiteClient.refuse("another command has moved the writes meanwhile");
    }
    if (target.getStatus().getSite().hasDrill()
        || Stream.of(SOURCE_DIVERGED, SOURCE_FOREIGN)
            .anyMatch(code -> code.isIn(target.getStatus().getDiagnosticsList()))) {
      throw SiteClient.refuse("at the site of %s, %s".formatted(toFile, target.getMoveObstacle()));
    }
    if (!target.getMoveObstacle().isEmpty()) {
      return Optional.of(target.getMoveObstacle());
    }
    if (target.getLineage().getCurrent().getNumber()
        != from.last().getLineage().getCurrent().getNumber()) {
      return Optional.of("its source is not the primary of " + fromFile);
    }
    return Optional.empty();
  }

  private void carryHandover(SiteClient from, SiteClient to) {
    try {
      from.awaitClosely(site -> {
        if (site.getStatus().getPhase() == Phase.PHASE_PREPARING_SWITCHOVER) {
          lastSeenWritable = OptionalLong.of(System.nanoTime());
        }
        if (!from.handsOverTo(to) || site.hasHandover()) {
          return Optional.empty();
        }
        return Optional.of(
            "the old site has not handed the writes over yet (%s)"
                .formatted(EnumMapping.toWords(site.getStatus().getPhase())));
      });
      if (from.handsOverTo(to)) {
        var request =
            PromoteSiteRequest.newBuilder()
                .setCluster(to.cluster())
                .setHandover(from.last().getHandover())
                .setRequestedBy(SiteClient.USER)
                .build();
        var _ = to.send(o -> o.promoteSite(request));
        return;
      }
    } catch (CommandFailure e) {
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "%s\nThe move is half done, and writes may stay stopped until you repeat the command. If the new site is lost: %s"
              .formatted(e.getMessage(), formatPromotion(from, fromFile)));
    }
    throw new CommandFailure(
        Exit.FAILED,
        "the site switchover was aborted, and the writes stay at the old site; to see why: primacy history %s -c %s"
            .formatted(from.cluster(), fromFile));
  }

  private String describePause() {
    return lastSeenWritable.isEmpty()
        ? ""
        : "; they stopped for about "
            + Amounts.formatMillis(
                Duration.ofNanos(System.nanoTime() - lastSeenWritable.getAsLong()).toMillis());
  }
}
