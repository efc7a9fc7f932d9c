package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.operatorclient.ManagerClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
      "It gives up the commits that only this site has. Each node is rewound, and keeps their WAL.",
      "During a drill, it only ends the drill."
    })
final class SiteFollowCommand extends RemoteCommand {
  @Mixin private final ClusterParameter cluster = new ClusterParameter();
  @Mixin private final SiteCommand.Consent consent = new SiteCommand.Consent();

  @Option(
      names = "--source",
      paramLabel = "FILE",
      description = "The client file of the writable site. Without it, source.hosts must be set.")
  private @Nullable Path sourceFile;

  @Option(names = "--force", description = "Go on although this is the site that was promoted.")
  private boolean force;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "10min",
      description =
          "How long to wait at each step. The rewinds continue anyway. Default: ${DEFAULT-VALUE}.")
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
            request.addAllSourceHosts(other.getAddressesList()).setLineage(other.getLineage()));
    SiteChangeResponse plan = site.send(o -> o.followSite(request.setDryRun(true).build()));
    // The record of a standby cluster also knows the source's own number.
    int ofSource = site.isStandbyCluster() ? 1 : 0;
    Predicate<SiteClient> isOvertaken =
        other -> readTimeline(other) <= site.last().getLastTimeline() - ofSource;
    List<String> consequences = new ArrayList<>(plan.getConsequencesList());
    source
        .filter(isOvertaken)
        .ifPresent(_ ->
            consequences.add(
                "a restore from a shared archive would follow this site's timeline, so the writable site's primary is restarted at the end, to take a higher one; writes stop for a moment"));
    if ((consent.dryRun || !consequences.isEmpty())
        && !consent.ask(
            context,
            consequences,
            "Give up these commits on %s?"
                .formatted(String.join(", ", site.last().getAddressesList())))) {
      return;
    }
    if (plan.getChanged()) {
      var _ = site.send(o -> o.followSite(request.setDryRun(false).build()));
    }
    awaitNoPrimary(site);
    // A site that has just started may have taken a timeline while the question was open.
    Optional<SiteClient> toRestart = source.filter(isOvertaken);
    int deadTimeline = site.last().getLastTimeline() - ofSource;
    site.awaitStreaming();
    if (toRestart.isPresent()) { // not earlier, because it would interrupt the rewinds
      toRestart.get().awaitPrimary();
      toRestart.get().restartPrimary();
      toRestart.get().awaitPrimary();
      context
          .out()
          .println("the writable site is now on timeline " + readTimeline(toRestart.get()));
      site.awaitStreaming();
    }
    context
        .out()
        .println(
            "this site follows %s, with the standby leader %s"
                .formatted(
                    site.status().getSite().getSourcePrimary(),
                    site.status().getSite().getStandbyLeader()));
    if (readTimeline(source.orElse(site)) <= deadTimeline) {
      context.printMessage(
          "warning: if the sites share an archive, a restore follows the timeline that was given up; make a switchover at the writable site, and check that it takes a number above "
              + site.last().getLastTimeline());
    }
  }

  private static int readTimeline(SiteClient site) {
    return site.last().getLineage().getCurrent().getNumber();
  }

  /**
   * Waits for the last primary. A repeated command no longer knows it, and names every node that
   * may have been it.
   */
  private void awaitNoPrimary(SiteClient site) {
    String old = site.status().getPrimary();
    site.await(now ->
        listPossiblePrimaries(now.getStatus())
            .filter(node -> node.getName().equals(old) || !node.getState().equals("silent"))
            .findFirst()
            .map(SiteFollowCommand::describePossiblePrimary));
    listPossiblePrimaries(site.status())
        .forEach(node -> context.printMessage("warning: " + describePossiblePrimary(node)));
  }

  private static Stream<NodeStatus> listPossiblePrimaries(ClusterStatus status) {
    return status.getNodesList().stream()
        .filter(node -> node.getState().matches("silent|unexpected_primary"));
  }

  private static String describePossiblePrimary(NodeStatus node) {
    return node.getName()
        + (node.getState().equals("silent")
            ? " may still run as a primary, because its agent is silent: start that agent, or stop its PostgreSQL"
            : " still runs as a primary");
  }
}
