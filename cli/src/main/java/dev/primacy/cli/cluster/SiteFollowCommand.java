package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code site follow} command: makes a site that has diverged a standby cluster of the other
 * one.
 */
@Command(
    name = "follow",
    description = {
      "Makes this site a standby cluster of the writable one, after `primacy site promote` there.",
      "It discards the commits that only this site has. Each node is rewound, and keeps the WAL of the discarded commits.",
      "During a drill, it only ends the drill."
    })
final class SiteFollowCommand extends RemoteCommand {
  // A primary's agent searches the archive for other timelines every ten seconds.
  private static final Duration ARCHIVE_SEARCH_TIMEOUT = Duration.ofSeconds(15);

  @Mixin private final ClusterParameter cluster = new ClusterParameter();
  @Mixin private final SiteCommand.Consent consent = new SiteCommand.Consent();

  @Option(
      names = "--source",
      paramLabel = "FILE",
      description = "The client file of the writable site. Without it, source.hosts must be set.")
  private @Nullable Path sourceFile;

  @Option(
      names = "--force",
      description = "Go on although your applications may have written at this site.")
  private boolean force;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "10min",
      description =
          "How long to wait at each step. The rewinds continue anyway." + ProgressTimeout.HELP)
  private int wait;

  SiteFollowCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    SiteClient site = new SiteClient(managers, cluster, wait, context);
    if (site.status().getSite().hasDrill()) {
      new DrillSteps(site, consent, context).end();
      return;
    }
    if (sourceFile == null) {
      follow(site, Optional.empty());
      return;
    }
    try (ManagerClient other = RemoteOptions.connectTo(sourceFile, Math.max(1, wait), context)) {
      SiteClient source = new SiteClient(other, cluster, wait, context);
      site.requireOtherSiteOfSameDatabase(source);
      if (source.status().getSite().hasDrill()) {
        throw SiteClient.refuse(
            "the site of %1$s only runs a drill; to end it: primacy site follow %2$s -c %1$s"
                .formatted(sourceFile, source.cluster()));
      }
      if (source.last().getReplaced()) {
        throw SiteClient.refuse(
            "the site of %1$s has stepped down, and still has all its data; to keep that site, first give it the writes back: primacy site promote %2$s -c %1$s --force"
                .formatted(sourceFile, source.cluster()));
      }
      if (source.isStandbyCluster() || source.status().getSite().hasSuccessor()) {
        throw SiteClient.refuse(
            "the site of %s takes no writes, so the sites would follow each other; for a planned move: primacy site switchover"
                .formatted(sourceFile));
      }
      source.awaitPrimary();
      follow(site, Optional.of(source));
    }
  }

  private void follow(SiteClient site, Optional<SiteClient> source) {
    var request =
        FollowSiteRequest.newBuilder()
            .setCluster(site.cluster())
            .setForce(force)
            .setRequestedBy(SiteClient.USER);
    source
        .map(SiteClient::last)
        .ifPresent(other ->
            request
                .addAllSourceHosts(other.getAddressesList())
                .setLineage(other.getLineage())
                .setSourceEnd(other.getWalEnd()));
    SiteChangeResponse plan = site.send(o -> o.followSite(request.setDryRun(true).build()));
    boolean hadPrimary = !site.isStandbyCluster();
    Predicate<SiteClient> mayBeMisled =
        other ->
            hadPrimary
                && readTimeline(other) <= site.last().getLastTimeline()
                && listPrimaryDetails(other)
                    .anyMatch(details -> !details.getArchiver().getMode().equals("off"));
    Optional<SiteClient> mayRestart = source.filter(mayBeMisled);
    List<String> consequences = new ArrayList<>(plan.getConsequencesList());
    if (mayRestart.isPresent()) {
      consequences.add(
          "if the other site finds this site's timeline in its archive, its primary is restarted at the end, so that a restore does not follow that timeline; writes then stop for a moment");
    }
    if ((consent.dryRun || !consequences.isEmpty())
        && !consent.ask(
            context,
            consequences,
            "Discard these commits on %s?"
                .formatted(String.join(", ", site.last().getAddressesList())))) {
      return;
    }
    if (plan.getChanged()) {
      var _ = site.send(o -> o.followSite(request.setDryRun(false).build()));
    }
    awaitNoPrimary(site);
    Deadline searched = Deadline.after(ARCHIVE_SEARCH_TIMEOUT);
    site.awaitStreaming();
    // The source restarts only now, because an earlier restart would interrupt the rewinds.
    if (mayRestart.isPresent()) {
      leaveArchivedTimeline(mayRestart.get(), searched);
      site.awaitStreaming();
    }
    context
        .out()
        .println(
            "this site follows %s, with the standby leader %s"
                .formatted(
                    site.status().getSite().getSourcePrimary(),
                    site.status().getSite().getStandbyLeader()));
    if (source
        .map(other -> mayBeMisled.test(other) || (!hadPrimary && hasForeignTimeline(other)))
        .orElse(hadPrimary && readTimeline(site) <= site.last().getLastTimeline())) {
      context.printMessage(
          "warning: if the sites share an archive, a restore may follow the abandoned timeline; with backup.restore_command, primacy check at the writable site detects that");
    }
  }

  /**
   * Restarts the source's primary if its archive contains a foreign timeline. It first waits for
   * the agents' search, because a restart takes a higher timeline only if they have found the
   * foreign timeline.
   */
  private void leaveArchivedTimeline(SiteClient source, Deadline searched) {
    source.await(_ ->
        !hasForeignTimeline(source) && !searched.hasPassed()
            ? Optional.of("the writable site searches its archive")
            : Optional.empty());
    if (hasForeignTimeline(source)) {
      source.awaitPrimary();
      source.restartPrimary();
      source.awaitPrimary();
      context.out().println("the writable site is now on timeline " + readTimeline(source));
    }
  }

  private static boolean hasForeignTimeline(SiteClient site) {
    return listPrimaryDetails(site)
        .flatMap(details -> details.getFindingsList().stream())
        .anyMatch(
            finding -> finding.getKind() == ServerFindingKind.SERVER_FINDING_KIND_FOREIGN_TIMELINE);
  }

  private static Stream<ServerDetails> listPrimaryDetails(SiteClient site) {
    return site.status().getNodesList().stream()
        .filter(node -> node.getName().equals(site.status().getPrimary()))
        .map(NodeStatus::getDetails);
  }

  private static int readTimeline(SiteClient site) {
    return site.last().getLineage().getCurrent().getNumber();
  }

  /**
   * Waits until this site's last primary has stopped being primary. A repeated command no longer
   * knows which node that was, and warns of every node that may have been primary.
   */
  private void awaitNoPrimary(SiteClient site) {
    String old = site.status().getPrimary();
    site.await(now ->
        listPossiblePrimaries(now.getStatus())
            .filter(node -> node.getName().equals(old) || node.getState() != NODE_STATE_SILENT)
            .findFirst()
            .map(SiteFollowCommand::describePossiblePrimary));
    listPossiblePrimaries(site.status())
        .forEach(node -> context.printMessage("warning: " + describePossiblePrimary(node)));
  }

  private static Stream<NodeStatus> listPossiblePrimaries(ClusterStatus status) {
    return status.getNodesList().stream()
        .filter(node ->
            Set.of(NODE_STATE_SILENT, NODE_STATE_UNEXPECTED_PRIMARY).contains(node.getState()));
  }

  private static String describePossiblePrimary(NodeStatus node) {
    return node.getName()
        + (node.getState() == NODE_STATE_SILENT
            ? " may still run as a primary, because its agent is silent: start that agent, or stop its PostgreSQL"
            : " still runs as a primary");
  }
}
